---
minor_changes:
  - cluster.yml - a node's name may have dots, capitals, underscores and up to 200 characters, or be an IPv4 address.
bugfixes:
  - An action whose nodes take turns no longer fails if a node has a long name.
