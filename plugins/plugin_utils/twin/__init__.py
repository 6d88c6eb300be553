# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin on the controller: reads a user's Ansible repository, and runs its playbooks inside a seal."""
