---
breaking_changes:
  - >-
    An HTTP load uses new and kept connections in turn, as ``connections: both`` did. To keep the old
    behaviour, write ``connections: new``. On attached hosts, ``testbed up`` asks for your consent again.
bugfixes:
  - A server that sends status 408 as it closes an idle connection no longer fails a request.
