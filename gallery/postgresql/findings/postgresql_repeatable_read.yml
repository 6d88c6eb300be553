---
title: write skew at repeatable read
setting: repeatable read
fault: none
promised: >-
  Repeatable read is snapshot isolation: only transactions that write the same row conflict.
happened: >-
  Two transactions each read a row that the other changed, and both committed.
instead: >-
  Use serializable, and retry after a serialization failure.
controls:
  postgresql_serializable: serializable
