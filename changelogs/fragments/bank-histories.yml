---
bugfixes:
  - >-
    A bank history with transfers and only one read is unknown without ``--total``. ``--accounts`` also takes
    ``[0 1 2]``, which made a correct history fail.
