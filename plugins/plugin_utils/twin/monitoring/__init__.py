# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The site's own Prometheus and Alertmanager: their files, and their APIs. Neither is trusted."""
