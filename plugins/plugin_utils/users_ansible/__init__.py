# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The user's own Ansible: find it, unlock its vaults, run a playbook with it, and read what came of that."""
