# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Deprecated path of `roles/observer/files/client_connection.py`."""

from ansible_collections.foundation.testbed.plugins.module_utils.moved import forward
from ansible_collections.foundation.testbed.roles.observer.files import client_connection

__getattr__ = forward(__name__, client_connection)
