---
- name: Install the registry, and the tools that fill it
  ansible.builtin.apt:
    name: [docker-registry, apache2-utils, mmdebstrap, skopeo]
    install_recommends: false

- name: Create the login
  ansible.builtin.command:
    argv: [htpasswd, -Bci, /etc/docker/registry/users, "{{ site_registry_user }}"]
    stdin: "{{ site_registry_password }}"
    creates: /etc/docker/registry/users

- name: Configure the registry
  ansible.builtin.copy:
    src: config.yml
    dest: /etc/docker/registry/config.yml
    mode: "0644"
  notify: Restart the registry

- name: Create the folder for its drop-in
  ansible.builtin.file:
    path: /etc/systemd/system/docker-registry.service.d
    state: directory
    mode: "0755"

- name: Let systemd restart the registry
  ansible.builtin.copy:
    content: "[Service]\nRestart=always\n"
    dest: /etc/systemd/system/docker-registry.service.d/restart.conf
    mode: "0644"
  notify: Restart the registry

- name: Apply these settings
  ansible.builtin.meta: flush_handlers

- name: Make the base image from Debian's packages
  ansible.builtin.script:
    cmd: make_base_image.sh {{ site_registry_user | quote }} {{ site_registry_password | quote }}
    creates: /var/lib/docker-registry/docker/registry/v2/repositories/base/_manifests
