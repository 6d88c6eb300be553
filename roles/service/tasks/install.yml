---
- name: Install the service's packages
  ansible.builtin.apt:
    name: "{{ testbed_packages }}"
    install_recommends: false
  when: testbed_provider == "baremetal"

- name: Create its folder
  ansible.builtin.file:
    path: "/opt/{{ service_name }}"
    state: directory
    mode: "0755"

- name: Install the service and the shared code
  foundation.testbed.install_packages:
    dest: "/opt/{{ service_name }}/{{ service_name }}.zip"
    sources:
      - src: "{{ role_path }}/files/testbed_service"
      - src: "{{ role_path }}/../{{ service_name }}/files/{{ service_module }}"
      - src: "{{ role_path }}/../etcd/files/client_errors.py"
        name: etcd_errors.py
  register: service_code
