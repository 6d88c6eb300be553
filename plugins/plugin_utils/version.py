# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The version of the testbed. An installed collection has no galaxy.yml to read it from."""

VERSION = "0.40.9"
