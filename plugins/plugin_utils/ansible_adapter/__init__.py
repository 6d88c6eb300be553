# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Connects the engine, suites and campaigns to Ansible: its tasks, variables, connections and terminal."""
