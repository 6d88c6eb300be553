# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`testbed doctor`: list what this machine and a project's hosts are missing (docs/reference/commands.md)."""
