---
- name: Build the root file systems (cached by recipe)
  foundation.testbed.container_image:
    nodes: "{{ groups['provider_container'] | foundation.testbed.lab_nodes(hostvars) }}"
    given: "{{ testbed_own_images.nodes | default({}) }}"
    state_dir: "{{ testbed_state_dir }}"
  register: lab_container_image

- name: Boot all nodes at once
  foundation.testbed.container_lab:
    testbed_id: "{{ testbed_id }}"
    nodes: "{{ lab_container_image.nodes }}"
    subnet: "{{ testbed_subnet }}"
    gateway: "{{ testbed_gateway }}"
    timeout_s: "{{ lab_container_timeout_s }}"
    state_dir: "{{ testbed_state_dir }}"
