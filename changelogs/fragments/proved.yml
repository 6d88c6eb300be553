---
bugfixes:
  - "``testbed up`` gave up on a busy machine while its containers were still booting. They now have 120 s to answer ssh, as at a reset."
