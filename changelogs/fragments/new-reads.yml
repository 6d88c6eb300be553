---
minor_changes:
  - "``testbed new`` proposes an image if a Vagrantfile or Molecule's platforms name a distribution. If they name several, it says so and chooses none."
  - "``testbed new`` marks each address and interface name that it has guessed in ``cluster.yml``."
  - "``testbed new`` follows playbooks that are named by their collection, and finds the roles of that collection."
  - "``testbed new`` refuses YAML whose nested aliases expand without bounds, before Ansible reads it."
  - "``testbed new`` warns about Docker and Podman, which need ``provider: vm``, about git over ssh, and about IPv6 addresses."
  - "``testbed up`` proposes ``provider: vm`` if a task or a unit fails because Docker or Podman cannot start a container."
  - A header or an argument such as ``1.10``, a load such as ``10.0.0.5/health``, and a check that selects ``count(*)`` each get a warning.
  - A run before a twin's first ``testbed up`` says that this command fills in the units and the load.
bugfixes:
  - "``testbed new`` gives each machine of a Vagrantfile its own addresses, with all private networks and their netmasks, in any order of the keys."
  - "``testbed new`` puts each of keepalived's interfaces on the network of its addresses, and accepts a name without a digit, such as ``lan``."
  - "``testbed new`` lists Debian's mirrors under ``downloads``, as only the controller's own sources are open. It also reads apt's sources in files."
  - Port 22 in ``twin.downloads`` no longer keeps the playbooks from starting. It has no effect, and gets a warning.
  - A check that counts rows and is violated before the load no longer gets the advice to run ``testbed reset``.
  - A pytest suite can define ``--hosts`` or another option of testinfra in its ``conftest.py``, although the testbed installs testinfra.
