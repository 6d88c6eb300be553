---
# A remote hypervisor: a node of another lab, run by systemd, in a network of its own.
# It cannot reach a package source, so packages and images are copied to it.
- name: Create a remote hypervisor
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    hypervisor_cache: /var/lib/foundation-testbed/images
    hypervisor_lab: /var/lib/foundation-testbed/labs/rem-hv
    hypervisor_root: "{{ hypervisor_lab }}/nodes/host/root"
    hypervisor_machines: "{{ groups['provider_vm'] | foundation.testbed.lab_nodes(hostvars) }}"
  tasks:
    - name: Build what it boots from
      foundation.testbed.container_image:
        nodes: [{name: host, packages: "{{ packages.lab_vm_packages }}"}]
      vars:
        packages: "{{ lookup('ansible.builtin.file', playbook_dir ~ '/../../roles/lab_vm/defaults/main.yml') | from_yaml }}"
      register: hypervisor_image

    - name: Build what machines boot from
      foundation.testbed.container_image:
        nodes: "{{ hypervisor_machines }}"
      register: hypervisor_machine_image

    - name: Make disks of it
      foundation.testbed.vm_image:
        nodes: "{{ hypervisor_machine_image.nodes }}"
      register: hypervisor_disks

    - name: Boot the hypervisor
      foundation.testbed.container_lab:
        testbed_id: rem-hv
        nodes: "{{ nodes | from_yaml }}"
        subnet: 10.97.1.0/24
        gateway: 10.97.1.1
        timeout_s: 60
      vars:
        nodes: |
          - name: host
            address: 10.97.1.11
            images: {{ hypervisor_image.nodes[0].images | to_json }}
            memory_bytes: 6442450944
            cpus: 2.0
            pids: 8192

    - name: Copy disks and kernels, create the image folder, and mark package lists as fresh
      ansible.builtin.command:
        argv:
          - sh
          - -ec
          - |
            mkdir -p "$ROOT$CACHE"
            for layer in $LAYERS; do mkdir -p "$ROOT$layer"; done
            for disk in $DISKS; do cp --sparse=always "$disk" "${disk%.ext4}.kernel" "$ROOT$CACHE/"; done
            cp -a "$CACHE/kernels" "$ROOT$CACHE/"
            rm -f "$ROOT$CACHE"/kernels/*/kvm.json
            touch "$ROOT/var/lib/apt/lists"
            echo 'cgroup_controllers = []' >> "$ROOT/etc/libvirt/qemu.conf" # a container's are read-only
        creates: "{{ hypervisor_root }}{{ hypervisor_cache }}/kernels"
      environment:
        ROOT: "{{ hypervisor_root }}"
        CACHE: "{{ hypervisor_cache }}"
        LAYERS: "{{ hypervisor_machine_image.nodes | map(attribute='images') | flatten | unique | join(' ') }}"
        DISKS: "{{ hypervisor_disks.disks | join(' ') }}"

    - name: Start libvirt, which is not enabled
      ansible.builtin.command:
        argv:
          - ssh
          - -i
          - "{{ hypervisor_lab }}/ssh/id_ed25519"
          - -o
          - UserKnownHostsFile={{ hypervisor_lab }}/ssh/known_hosts
          - root@10.97.1.11
          - systemctl restart libvirtd
      changed_when: false
