---
title: write skew at serializable
setting: the strictest
fault: none
promised: >-
  At serializable, transactions behave as if they ran one after the other.
happened: >-
  Two transactions on different nodes each missed the other's write. Read locks stay on their node, and only writes are compared.
instead: >-
  Send all transactions to one node.
controls:
  galera_one_node: all clients on one node
