---
bugfixes:
  - >-
    In a Chaos Toolkit experiment, ``iptables -D`` deletes one rule, whatever the letter case of its protocol.
    An undo that matches no active fault of its kind gets a warning.
