---
breaking_changes:
  - search - a pass needs 20 judged episodes and every variant; a shorter search is ``unknown`` and states the budget that it needs. ``--min-episodes`` (``min_episodes`` in the playbook and in a pipeline's ``searches``) changes the minimum.
  - search - an episode that hangs is repeated while the other labs rest. A hang that is neither confirmed nor explained by a busy machine makes the campaign ``unknown``, and its records are kept.
  - merge - a shard that is mostly void, has no episode, or has an open hang makes the merged campaign ``unknown``.
  - regress - longer and shifted versions of each plan run too, so a bug that has only moved fails. A finding of the kind ``no-answer`` never passes after a run that hung.
minor_changes:
  - search - a pass names every variant that was not drawn, and why. After ten episodes, variants that chance has left out are drawn first.
  - regress - the chance of missing a bug states its assumption, and ``--check`` lists the runs of each version of a plan.
  - Campaigns and findings have format 4; those of earlier formats keep their verdicts.
