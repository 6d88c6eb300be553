---
minor_changes:
  - A grid of a twin begins with a boot of all hosts. Each unit that does not come back is a finding, with its cause, its task and a tested fix.
  - A grid tries the likely and cheap cells first, and prints each finding when it is first seen. Its progress names what each lab does.
  - A stopped grid or search leaves the last reset of a twin to the next ``testbed up``, ``run`` or ``grid``. So does one whose last reset would need the playbooks. ``testbed status`` shows that, also as ``reset_is_due``.
  - A failed cell without an earlier result is called new instead of worse. ``--fail-if-worse`` still fails on it, and ``campaign.json`` is unchanged in this.
  - Campaigns have format 14.
bugfixes:
  - A task that fails in a campaign's deployment is shown with Ansible's reason, its log is kept, and it ends only that lab.
  - A stopped grid no longer runs the playbooks or boots hosts in the background.
