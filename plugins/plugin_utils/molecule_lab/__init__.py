# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The steps of a user's Molecule scenario, on a twin of its `platforms` (docs/guides/molecule.md)."""
