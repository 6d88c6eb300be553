---
breaking_changes:
  - The machine that runs the commands needs Python 3.15 and ansible-core 2.22. Install that Python, and create the testbed's environment again with it.
  - If your playbooks need an older Ansible, and have used the testbed's, install that version and name it in ``twin.ansible_playbook``.
  - A self-hosted runner of the GitHub Action needs a Python 3.15 that ``actions/setup-python`` can find or download.
bugfixes:
  - With ansible-core 2.22, runs reach the hosts, and a failed item of a loop shows its own message.
  - Downloads over TLS, clients with TLS and the pytest fixture work with conda-forge's Python.
