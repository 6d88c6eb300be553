---
- name: Create the membership keeper's folder
  ansible.builtin.file:
    path: /opt/etcd-keeper
    state: directory
    mode: "0755"

- name: Install the membership keeper
  foundation.testbed.install_packages:
    dest: /opt/etcd-keeper/keeper.zip
    sources:
      - src: "{{ role_path }}/files/etcd_keeper"
  register: etcd_keeper

- name: Write its settings
  ansible.builtin.template:
    src: etcd-keeper.json.j2
    dest: /etc/etcd-keeper.json
    mode: "0644"
  register: etcd_keeper_settings

- name: Write its systemd unit
  ansible.builtin.copy:
    src: etcd-keeper.service
    dest: /etc/systemd/system/etcd-keeper.service
    mode: "0644"
  register: etcd_keeper_unit

- name: Run its check before etcd starts
  ansible.builtin.copy:
    src: with-keeper.conf
    dest: /etc/systemd/system/etcd.service.d/with-keeper.conf
    mode: "0644"
  register: etcd_membership
