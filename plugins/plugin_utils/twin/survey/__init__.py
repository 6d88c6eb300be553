# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read a user's Ansible repository without running it, and propose its twin.

`files`, `plays`, `trial_hosts`, `yaml_bombs` and `asking` read; the modules that say so are pure.
`proposal` brings their results together.
"""
