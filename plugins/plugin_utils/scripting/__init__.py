# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ad hoc faults for Python programs: the process behind `foundation_testbed.Lab` (docs/guides/pytest.md)."""
