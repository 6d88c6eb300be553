---
- name: Create Docker's folder
  ansible.builtin.file:
    path: /etc/docker
    state: directory
    mode: "0755"

- name: Allow the site's registry, which has no certificate
  ansible.builtin.copy:
    content: "{{ {'insecure-registries': [site_registry]} | to_json }}"
    dest: /etc/docker/daemon.json
    mode: "0644"

- name: Install Docker and Compose
  ansible.builtin.apt:
    name: "{{ ['docker.io', 'docker-compose'] + (['docker-cli'] if ansible_facts.distribution_major_version | int > 12 else []) }}"
    install_recommends: false

- name: Start Docker
  ansible.builtin.systemd:
    name: docker
    state: started
    enabled: "{{ inventory_hostname not in docker_not_at_boot }}"

- name: Log in to the registry
  ansible.builtin.command:
    cmd: docker login --username {{ site_registry_user }} --password-stdin {{ site_registry }}
    stdin: "{{ site_registry_password }}"
    creates: /root/.docker/config.json
