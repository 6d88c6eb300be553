---
release_summary: A finding no longer keeps a search from the faults that it has not tried.
bugfixes:
  - If requests time out on a starved machine even before the first fault, a missed timing criterion is ``unknown`` instead of ``fail``.
  - A slow ``disk`` is no longer refused because a busy machine has delayed one series of test writes. The message names the true limit.
  - After a finding, a search now still tries each remaining variant. Before, it left them to chance, so one bug could hide another.
  - A delay towards a single peer is no longer left unproved because a busy machine has held up one probe before the fault.
  - A link fault whose delay was not as requested says what was measured, instead of "its effect was not observed".
minor_changes:
  - "``make pipeline`` takes ``ARGS``, such as ``-e limit_scale=4``, which this project's pipeline needs on two cores."
