# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What every lab has, whichever provider creates its nodes: paths, keys, networks and root file systems."""
