# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run tests against a cluster: the checks of roles, and the user's own (docs/guides/your-tests.md).

`runner.py` starts every pytest, in one of the `places.py`. The files `pytest_*.py` are plugins for it.
"""
