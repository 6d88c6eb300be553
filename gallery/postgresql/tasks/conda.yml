---
- name: Fetch the release from conda-forge with micromamba, on the controller
  ansible.builtin.command:
    argv: "{{ item }}"
    creates: "{{ postgresql_cache }}.tar"
  loop:
    - [micromamba, create, --yes, --override-channels, --channel=conda-forge, "--prefix={{ postgresql_cache }}",
       "--relocate-prefix={{ postgresql_home }}", "postgresql={{ postgresql_release }}"]
    - [tar, --create, "--file={{ postgresql_cache }}/packed", "--directory={{ postgresql_cache }}", bin, lib, share]
    - [mv, "{{ postgresql_cache }}/packed", "{{ postgresql_cache }}.tar"]
  delegate_to: localhost
  throttle: 1

- name: Create its folder
  ansible.builtin.file:
    path: "{{ postgresql_home }}"
    state: directory
    mode: "0755"

- name: Unpack it
  ansible.builtin.unarchive:
    src: "{{ postgresql_cache }}.tar"
    dest: "{{ postgresql_home }}"
    creates: "{{ postgresql_home }}/share"
