---
bugfixes:
  - >-
    A twin's host ran out of inodes at 32,768 files, so a large ``pip install`` failed with "No space left on device" on a disk
    that was two thirds empty. Run ``testbed down``, then ``testbed up``, to give an older twin more inodes.
