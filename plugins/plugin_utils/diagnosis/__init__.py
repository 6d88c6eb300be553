# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Say why a run of a site has failed, from recorded facts alone (docs/reference/diagnosis.md)."""
