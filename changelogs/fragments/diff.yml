---
major_changes:
  - "``testbed diff`` finds out whether a change to a twin's repository is safe to deploy. With ``--upgrade``, it tries newer packages."
minor_changes:
  - The GitHub Action runs ``testbed diff`` on a pull request, and keeps its base in the cache with the input ``cache-key``.
breaking_changes:
  - The GitHub Action refuses ``pull_request_target``, and gives a fork's code none of the job's variables. Use the event ``pull_request``.
bugfixes:
  - The GitHub Action loads the kernel modules that a twin with containers needs.
