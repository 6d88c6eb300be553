---
minor_changes:
  - testbed new - with ``--inventory`` or ``--playbook``, it proposes a twin of the site that an Ansible repository deploys, and says what will not work in it.
  - examples/site - an ordinary Ansible repository with keepalived, HAProxy, nginx and Redis.
