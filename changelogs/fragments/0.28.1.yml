---
release_summary: The grid of a correct site ends sooner, and fewer of its cells stay undecided on a busy machine.
minor_changes:
  - "``testbed grid`` begins its playbook cells at once, so that they no longer run alone at its end."
  - The workflows for GitHub and GitLab run ``make test`` for each change, and a seventh of the slow lab tests each night.
bugfixes:
  - A kill counts as proved although one of its processes waits for the disk before it dies.
  - The map names no active host from a unit's wakeups alone. The grid then crashes and pauses each host, instead of leaving the cells undecided.
  - A twin's reset no longer fails if a host that has booted is too busy to answer a second time.
  - The grid repeats a reboot for longer if the host was slow to shut down, as a container is that ignores SIGTERM. Such a cell stayed undecided.
