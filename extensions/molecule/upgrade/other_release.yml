---
# The side effect is another release: its agent, its units and its etcd settings, and data written by clients.
- name: Set the nodes up like another release
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Write data, and record the members
      ansible.builtin.shell: |
        set -e
        etcdctl put kept/{{ inventory_hostname }} written
        etcdctl member list > /var/lib/members
      changed_when: true

    - name: Install a different agent
      ansible.builtin.copy:
        content: another one
        dest: "/usr/local/lib/foundation-testbed/agent/{{ item }}"
        mode: "0644"
      loop: [checksum, of_another_release]

    - name: Install a different exporter unit, without recovery at boot
      ansible.builtin.shell: |
        set -e
        echo '# another release' >> /etc/systemd/system/foundation-testbed-exporter.service
        systemctl disable foundation-testbed-recover.service
        rm /etc/systemd/system/foundation-testbed-recover.service
        systemctl daemon-reload
      changed_when: true

    - name: Configure etcd differently
      ansible.builtin.shell: |
        set -e
        sed -i 's/^ETCD_HEARTBEAT_INTERVAL=.*/ETCD_HEARTBEAT_INTERVAL="50"/' /etc/default/etcd
        systemctl restart etcd.service
      changed_when: true
