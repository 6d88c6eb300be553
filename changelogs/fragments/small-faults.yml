---
minor_changes:
  - The check ``acknowledged`` says when each id that it names was acknowledged. Of many missing ids, it names the first five and the last five.
  - Sentences name the unit that a ``process`` fault hit, and the unit of a tier that did not come back, instead of the system.
  - A run's page and its ``summary.md`` show text in backticks as code.
  - A run with a playbook announces its duration as a limit.
  - For a scenario that is no finding, the error of ``testbed regress`` gives the ``testbed run`` command.
bugfixes:
  - A deployment waits until a container without a health check has stayed up for 10 s, so ``testbed up`` notices a worker that crashes while it loads.
  - A run or a search that is refused for an unhealthy container shows its last output. In a crash loop, these are the lines before the crash.
  - The story of a violated check no longer marks every line with the number of a short id, and it marks the error that follows a line about that id.
  - The first ``testbed up`` of a twin no longer lists a service under ``units`` that is not enabled, and that a socket or a timer has started.
  - An outage has one length in all sentences and in ``actual`` of ``longest_outage``. It is rounded up to 0.1 s; the verdict still uses the exact length.
  - A finding of a milder anomaly, such as stale reads, no longer has the headline of the graver one that the same check found.
  - On a twin or attached hosts, ``testbed ssh`` and ``testbed logs`` no longer print Ansible's warning about a default collection.
