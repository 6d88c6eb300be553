---
minor_changes:
  - >-
    With ``chain_episodes: true`` in ``system.yml``, the episodes of a search follow each other without a reset.
    Each one reads the keys of the earlier ones again, so that the loss of old data shows as ``lost``.
    A workload of your own takes part if it sets ``can_be_chained``.
