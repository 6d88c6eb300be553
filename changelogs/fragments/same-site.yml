---
minor_changes:
  - The commands ``testbed new`` and ``testbed up`` warn about an inventory file that Ansible cannot parse, and about a misspelt key that it skips.
  - An ad hoc fault whose peer Ansible reaches at a loopback address, as with Vagrant, says to set ``testbed_address``.
  - A twin's dynamic inventory is asked once instead of twice.
breaking_changes:
  - A twin gives ``ansible_password`` its value if the repository reads it, so a lookup in it must work inside the seal. Else set it in ``twin.arguments``.
bugfixes:
  - A twin's playbooks got hosts and mappings in another order than at home, and so could choose another primary. Deploy a running twin from scratch.
  - In a twin, the keys of mappings in an inventory file became strings, and so did dates.
  - In a twin, ``inventory_file`` and ``inventory_dir`` now name the source of each host, and several inventories keep the order of their ``group_vars``.
  - A vault id whose file is missing or empty, or whose script fails, is now only a warning if another id has a password, as in Ansible.
  - A script for a vault's password can ask at the terminal, and the path of a password may have variables such as ``$HOME``.
  - In a twin, ``ansible_password`` and ``ansible_ssh_pass`` were empty for playbooks that read them. They still never log in.
  - In a twin, a playbook found no ``.pub`` beside ``ansible_ssh_private_key_file``. It now gets the lab's public key.
  - With a newer Ansible that masks secrets in its output, a twin took ``$REDACTED$`` for the inventory's values from a vault.
