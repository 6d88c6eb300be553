---
minor_changes:
  - Cells that cannot affect each other share a run, and run alone only if that leaves a doubt. So do the cells of the playbooks, and replaced hosts.
  - A failure that a recorded setting explains, such as ``Restart=no``, is not repeated, and its fix is tried once. Idle copies try fixes during the grid.
  - With several labs, the long cells of a grid start first.
  - The ``unit`` of an OOM kill may be a list.
  - Containers keep the compiled code of Ansible's modules, as virtual machines do. An existing lab gets this when it is created again.
bugfixes:
  - Each cell of a site is watched for 15 s after its fault. An outage that began 12 s after a heal could be missed, or blamed on the next cell.
