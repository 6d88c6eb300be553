---
minor_changes:
  - "``testbed grid --only`` takes cells as a finding prints them, such as ``'web/nginx crashed'``."
  - "``testbed new --attach`` gives the guessed load a ``Host`` header, from the settings of the running web servers."
bugfixes:
  - A Chaos Toolkit experiment runs on a twin, and on any other system without the workload ``register``. It uses the system's own load and ``longest_outage``. A probe may name a floating address.
  - If an inventory's plugin is missing, the error names the plugin and its collection. The error of a plugin or a script is no longer pushed out by those of the YAML and INI plugins.
  - On EC2 and other clouds that translate public addresses, ``testbed new`` gives the private address the first interface and the default route. Any other host with a public address before a private one is marked as guessed.
  - A group with a space or a similar character in its name no longer stops ``testbed new``. Neither does such a host, if no play uses it.
  - "``image.from`` warns if it takes a local file or a disk image as the name of an image in a registry."
  - "``testbed up`` warns if a twin has no AppArmor namespace, so that the machine's profiles apply to its hosts."
