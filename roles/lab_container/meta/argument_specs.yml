---
argument_specs:
  main:
    short_description: Create the nodes of a container lab on this machine
    description: Builds missing images, then boots all nodes at once.
    options:
      lab_container_timeout_s:
        type: float
        default: 120
        description: Seconds within which all nodes must answer ssh.
  absent:
    short_description: Remove the nodes of a container lab from this machine
    description: Removes nodes, bridge and keys. Cached images stay unless they are purged.
    options:
      lab_container_purge_images:
        type: bool
        default: false
        description: Whether removing the lab also removes the cached images that no other lab uses.
