# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run the user's testinfra tests and verifying playbooks against a cluster (docs/guides/your-tests.md)."""
