---
release_summary: A database or a broker can be the load, and each cell of the grid then shows the acknowledged writes that were lost.
major_changes:
  - "``load`` takes the URL of PostgreSQL, MySQL, MariaDB, Redis, Sentinel or AMQP. A lost write fails the run, unless ``longest_loss`` allows it."
  - The first ``testbed up`` of a twin proposes its load from the running site. ``testbed new`` no longer guesses one.
minor_changes:
  - "``password`` of a load or a check can name a variable of your inventory or vault."
  - "A URL can keep its connections (``connections``), demand a text (``contains``) and send ``$TESTBED_ID`` (``with_id``)."
  - "``loads`` has several named URLs, each with its own outages."
  - A run warns if successful answers change their type or size under a fault, and notes it if no data was checked.
  - The hosts of a new twin run logind and networkd without their sandboxes, so that a reset takes less CPU time.
bugfixes:
  - A system with a URL as its load and a named check was refused, with an error about ``antithesis``.
  - The password of an ``sql`` check no longer appears in the arguments of a process on a host without a container.
