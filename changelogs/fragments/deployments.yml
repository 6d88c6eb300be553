---
breaking_changes:
  - >-
    A unit of a twin's playbooks that has failed after the deployment is a finding of the grid, and
    ``testbed status`` calls the twin degraded. If the seal or the container is the cause, its cell is not
    checked. Repair the unit, or name it in ``system.yml``, as in ``left_out: {web/mailer: REASON}``.
  - >-
    Every service that a twin's playbooks leave running is tested, even if no tier lists it. If you have
    removed one from ``units`` on purpose, add it to ``left_out``.
  - >-
    ``testbed up``, and a test that deploys a change, stop with status 13 and the cause if the twin's load does
    not succeed afterwards. Correct the site, or the ``load``.
  - >-
    Before a twin's playbooks run, its hosts return to their last good state if a run has used them, or if the
    last deployment was interrupted or has failed with other files. Put what you have changed by hand into a
    playbook.
bugfixes:
  - >-
    A test no longer uses an outdated deployment of a twin. Every file that Ansible has read counts, including
    dot files, linked roles, collections, plugins and an application's sources. Each twin is deployed once more
    after the upgrade.
  - A change to a dot file in a role's ``files/`` or ``templates/`` causes a deployment.
  - A repeated ``testbed up`` runs the handlers that a failed one has lost.
  - After a failed or killed ``testbed up``, ``testbed status`` no longer calls the twin healthy.
  - A service such as ``cloud-api`` is no longer taken for a part of the base system.
  - >-
    A container's files have the device number of their folders, so ``du -x``, ``os.path.ismount`` and
    ``ansible.posix.mount`` work as on a server. A running twin gets this with its next reset.
