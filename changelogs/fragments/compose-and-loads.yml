---
breaking_changes:
  - >-
    An HTTP load uses new and kept connections in turn, as ``connections: both`` did. To keep the old
    behaviour, write ``connections: new``. On attached hosts, ``testbed up`` asks for your consent again.
  - >-
    The containers of a Compose application follow their restart policies at boot too, and ``on-failure:N``
    gives up after N restarts. Give each service ``restart: unless-stopped``, or name it under
    ``may_stay_down``.
bugfixes:
  - A server that sends status 408 as it closes an idle connection no longer fails a request.
