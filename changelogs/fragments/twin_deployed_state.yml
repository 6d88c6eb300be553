---
minor_changes:
  - twin - the first ``testbed up`` proposes tiers from the services that the playbooks have started; later ones name the services that no tier lists.
  - twin - without ``reset`` steps, ``testbed reset``, ``search`` and ``regress`` return to the deployed state, and run the playbooks again if that is not enough.
