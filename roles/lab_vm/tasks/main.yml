---
- name: Check that community.libvirt is installed
  ansible.builtin.fail:
    msg: >-
      Virtual machines need the collection community.libvirt. Run `bin/setup vm` in a clone of the testbed,
      or `ansible-galaxy collection install community.libvirt`.
  when: not (lab_vm_virt | foundation.testbed.is_installed)

- name: Prepare the keys for a remote hypervisor
  when: inventory_hostname in groups['testbed_hypervisors'] | default([])
  block:
    - name: Verify the hypervisor's key
      foundation.testbed.host_keys:
        hosts: ["{{ inventory_hostname }}"]

    - name: Create the key for logging in to the machines
      foundation.testbed.lab_keys:
        testbed_id: "{{ testbed_id }}"
        "on": "{{ hostvars[inventory_hostname].ansible_host }}"
        state_dir: "{{ testbed_state_dir }}"
      delegate_to: localhost
      register: lab_vm_key

- name: Install libvirt and QEMU
  ansible.builtin.apt:
    name: "{{ lab_vm_packages }}"
    install_recommends: false
    update_cache: true
    cache_valid_time: 86400
  vars:
    ansible_python_interpreter: /usr/bin/python3

- name: Make sure that libvirt is running
  foundation.testbed.hypervisor:
    state_dir: "{{ testbed_state_dir }}"
  register: lab_vm_hypervisor

- name: Build root file systems (cached by recipe)
  foundation.testbed.container_image:
    nodes: "{{ groups['provider_vm'] | foundation.testbed.lab_nodes(hostvars) }}"
    given: "{{ testbed_own_images.nodes | default({}) }}"
    state_dir: "{{ testbed_state_dir }}"
  register: lab_vm_image
  when: testbed_vm_image is not defined

- name: Build the disks (cached by recipe)
  foundation.testbed.vm_image:
    nodes: "{{ lab_vm_image.nodes }}"
    state_dir: "{{ testbed_state_dir }}"
  when: testbed_vm_image is not defined

- name: Create, update and start the machines
  module_defaults:
    foundation.testbed.vm_lab:
      testbed_id: "{{ testbed_id }}"
      nodes: "{{ lab_vm_image.nodes | default(groups['provider_vm'] | foundation.testbed.lab_nodes(hostvars)) }}"
      image: "{{ testbed_vm_image | default(omit) }}"
      nameservers: "{{ testbed_nameservers | default(omit) }}"
      subnet: "{{ testbed_subnet }}"
      gateway: "{{ testbed_gateway }}"
      bridge: "{{ testbed_bridge | default(omit) }}"
      authorized_keys: "{{ [lab_vm_key.public_key] if lab_vm_key.public_key | default('') else [] }}"
      kvm: "{{ lab_vm_hypervisor.kvm }}"
      timeout_s: "{{ lab_vm_timeout_s }}"
      state_dir: "{{ testbed_state_dir }}"
  block:
    - name: Compare the machines with the inventory
      foundation.testbed.vm_lab:
        state: planned
      register: lab_vm_plan

    - name: Create the machines
      when:
        - lab_vm_plan is changed
        - not ansible_check_mode
      block:
        - name: Remove outdated machines, and create bridge, keys and files
          foundation.testbed.vm_lab:
            state: laid_out
          register: lab_vm_laid_out

        - name: Define each machine in libvirt
          action: "{{ lab_vm_virt }}"
          args:
            command: define
            xml: "{{ lab_vm_laid_out.domains[item] }}"
          loop: "{{ lab_vm_plan.define }}"
          vars:
            ansible_python_interpreter: /usr/bin/python3

        - name: Start each machine
          action: "{{ lab_vm_virt }}"
          args:
            name: "{{ hostvars[item].testbed_domain }}"
            state: running
          loop: "{{ lab_vm_plan.start }}"
          vars:
            ansible_python_interpreter: /usr/bin/python3

        - name: Wait until they answer ssh, and measure their speed
          foundation.testbed.vm_lab:
            state: answering
            max_rate: "{{ testbed_max_rate | default(omit, true) }}"
            metrics: "{{ testbed_has_metrics | default(true) }}"
            names: "{{ lab_vm_plan.start }}"
      rescue:
        - name: Save the console output, and remove what was created
          foundation.testbed.vm_lab:
            state: absent
            names: "{{ lab_vm_plan.create if lab_vm_plan.standing else [] }}"
            keep_consoles: "{{ lab_vm_plan.start }}"
          register: lab_vm_removed
          when: lab_vm_plan.create | length > 0 # no names would mean the whole lab

        - name: Stop the daemon that was started for them, unless another lab needs it
          foundation.testbed.hypervisor:
            state: absent

        - name: Remove the key for machines on a remote hypervisor, if it had none before
          foundation.testbed.lab_keys:
            testbed_id: "{{ testbed_id }}"
            "on": "{{ hostvars[inventory_hostname].ansible_host }}"
            state: absent
            state_dir: "{{ testbed_state_dir }}"
          delegate_to: localhost
          when:
            - inventory_hostname in groups['testbed_hypervisors'] | default([])
            - not lab_vm_plan.standing

        - name: Report the failure
          ansible.builtin.fail:
            msg: >-
              {{ ansible_failed_task.name }}: {{ ansible_failed_result | foundation.testbed.failures }}
              (consoles{{ '' if inventory_hostname == 'localhost' else ' on ' ~ inventory_hostname }}:
              {{ (lab_vm_removed.consoles | default({})).values() | join(', ') or 'in the folder of each machine' }})

- name: Store the host keys of machines on a remote hypervisor
  foundation.testbed.lab_keys:
    testbed_id: "{{ testbed_id }}"
    "on": "{{ hostvars[inventory_hostname].ansible_host }}"
    known_hosts: "{{ lab_vm_laid_out.known_hosts | default(lab_vm_plan.known_hosts) }}"
    state_dir: "{{ testbed_state_dir }}"
  delegate_to: localhost
  when: inventory_hostname in groups['testbed_hypervisors'] | default([])
