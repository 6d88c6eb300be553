# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The user's own tests on a host: named checks, commands, and the assertions of Antithesis's SDKs."""
