---
postgresql_release: debian
postgresql_home: "{{ '/usr/lib/postgresql/15' if postgresql_release == 'debian' else '/opt/postgresql/' ~ postgresql_release }}"
postgresql_cache: "{{ lookup('ansible.builtin.env', 'HOME') }}/.cache/foundation-testbed/postgresql-{{ postgresql_release }}"
