---
minor_changes:
  - A playbook can be an action. ``testbed run upgrade.yml`` runs it with load until it ends, and names the tasks after which requests failed.
  - The grid of a twin runs the site's playbooks again, unchanged, after a failover and after a reboot, and lists the tasks that change.
    A failed task is a finding, and so is a restart of a whole tier that drops requests. Set ``redeploy`` to ``false`` in ``system.yml`` to leave that out.
  - An episode that has clearly broken its ``longest_outage`` ends its load once requests succeed again.
  - Campaigns and findings have format 9.
