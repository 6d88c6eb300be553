# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Make the map of a site from its hosts' reports, and answer questions from it. Pure, for any product."""
