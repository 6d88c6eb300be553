---
bugfixes:
  - The first ``testbed up`` lists a service that only its socket starts, such as gunicorn, if the playbooks wrote its unit. It names other such services in its warning. In an existing twin, the warning names the service; add it to its tier.
  - A listed service that waits behind its socket no longer counts as down after a crash or a boot. The testbed starts it as a request would, and checks it then.
  - A ``process`` fault with ``hold`` also stops the service's sockets, so that no request starts the service again.
