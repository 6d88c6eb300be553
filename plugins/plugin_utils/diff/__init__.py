# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`testbed diff`: deploy a change on old and on fresh hosts, and compare the site with that of its base."""
