---
bugfixes:
  - >-
    ``testbed check`` uses a key, or the value of a timed-out write, that only the completion has. A history
    no longer passes if no event has a value, or if a completion has another key or fewer steps than its
    invocation.
