---
title: write skew between nodes
setting: the strictest
fault: none
promised: >-
  Serializable holds only between transactions on the same node, as Galera's documentation says. Across nodes it
  promises repeatable read, and that the first of two writers of a row wins.
happened: >-
  Two transactions on different nodes each missed the other's write. Read locks stay on their node, and only writes are compared.
instead: >-
  Send all transactions to one node.
controls:
  galera_one_node: all clients on one node
