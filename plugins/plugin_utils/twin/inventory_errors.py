# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the cause in what Ansible prints about an inventory that it cannot parse. Pure.

Ansible offers a file to each of its plugins, and prints the complaints of all. The last ones are those of the
plugins for YAML and INI, even if the file is a script or the settings of another plugin.
"""

from __future__ import annotations

import re

from ...module_utils.mistake import Mistake
from ...module_utils.values import quoted

_START_OF_MESSAGE = re.compile(r"^(?=\[(?:WARNING|ERROR)\]|ERROR!)", re.MULTILINE)
# Before 2.19, Ansible wraps its lines anywhere. So these patterns are for text without white space.
_COMPLAINT = re.compile(r"Failedtoparse.*?with'?([\w.]+)'?plugin")
_END_OF_SOURCE = re.compile(r"Unabletoparse.*asaninventorysource|Completelyfailedtoparse")
_NOT_MEANT_FOR_IT = re.compile(r"noroot'plugin'keyfound|Execformaterror")
_FILE_PLUGINS = ("yaml", "ini", "toml")


def without_noise(stderr: str) -> str:
    """Return Ansible's error output without the complaints of plugins for which a source was not meant."""
    kept = []
    has_own_plugin = False
    for message in _START_OF_MESSAGE.split(stderr):
        text = _squeeze(message)
        complaint = _COMPLAINT.search(text)
        is_of_file_plugin = complaint and complaint[1].rpartition(".")[2] in _FILE_PLUGINS
        if not (is_of_file_plugin and has_own_plugin):
            kept.append(message)
        if _END_OF_SOURCE.search(text):
            has_own_plugin = False
        elif complaint and not is_of_file_plugin and not _NOT_MEANT_FOR_IT.search(text):
            has_own_plugin = True
    return "".join(kept)


def unknown_plugin(source: str, stderr: str) -> Mistake | None:
    """Return the mistake of a source that names a plugin which this Ansible lacks; None for any other."""
    pattern = rf"inventoryconfig'{re.escape(_squeeze(source))}'specifiesunknownplugin'([\w.]{{1,200}})'"
    match = re.search(pattern, _squeeze(stderr))
    if not match:
        return None
    parts = match[1].split(".")
    collection = ".".join(parts[:2]) if len(parts) > 2 else "COLLECTION"
    return Mistake(
        "plugin",
        given=quoted(match[1]),
        allowed="an inventory plugin that your Ansible has",
        advice=f"check the name, or run: ansible-galaxy collection install {collection}",
    )


def _squeeze(text: str) -> str:
    return "".join(text.split())
