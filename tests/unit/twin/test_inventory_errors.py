# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The error about an inventory that Ansible cannot parse shows the cause."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.new.new_attached import new_attached
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.inventory import read_inventory
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.inventory_errors import (
    unknown_plugin,
    without_noise,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.request import TwinRequest
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.installation import (
    find_ansible,
)

ANSIBLE = str(Path(sys.executable).with_name("ansible-playbook"))
UNKNOWN = "plugin: example.cloud.servers\n"
NAMES_IT = "servers.yml: plugin: given 'example.cloud.servers'.*collection install example.cloud$"
WRAPPED = """\
[WARNING]:  * Failed to parse /srv/my-
site/servers.yml with auto plugin: inventory config '/srv/my-
site/servers.yml' specifies unknown
plugin 'example.cloud.servers'
[WARNING]:  * Failed to parse /srv/my-site/servers.yml with yaml
plugin: Plugin configuration YAML file, not YAML inventory
[WARNING]: Unable to parse /srv/my-site/servers.yml as an inventory source
[WARNING]:  * Failed to parse /srv/hosts.yml with auto plugin: no root 'plugin' key found
[WARNING]:  * Failed to parse /srv/hosts.yml with yaml plugin: bad indentation
"""


def read(folder, **texts):
    for name, text in texts.items():
        (folder / name).write_text(text)
        (folder / name).chmod(0o755 if text.startswith("#!") else 0o644)
    return read_inventory(find_ansible(folder, ANSIBLE), list(texts), [])


def test_a_missing_plugin_is_named_with_its_collection(tmp_path):
    with pytest.raises(InputError, match=NAMES_IT):
        read(tmp_path, **{"servers.yml": UNKNOWN})


@pytest.mark.slow
def test_a_missing_plugin_is_also_named_beside_an_inventory_that_works(tmp_path):
    (warning,) = read(tmp_path, **{"servers.yml": UNKNOWN, "hosts": "web1\n"}).warnings
    assert "'example.cloud.servers'" in warning


@pytest.mark.slow
def test_a_missing_plugin_is_named_when_hosts_are_attached(tmp_path, monkeypatch):
    (tmp_path / "servers.yml").write_text(UNKNOWN)
    monkeypatch.chdir(tmp_path)
    with pytest.raises(InputError, match=r"example\.cloud\.servers"):
        new_attached("site", TwinRequest(inventories=["servers.yml"], ansible_playbook=ANSIBLE), None)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "text", "cause"),
    [
        ("servers.yml", "plugin: ansible.builtin.generator\n", "layers"),
        ("servers", "#!/bin/sh\necho the token has expired >&2\nexit 1\n", "the token has expired"),
    ],
)
def test_the_error_of_a_plugin_or_a_script_is_not_pushed_out_by_other_plugins(tmp_path, name, text, cause):
    with pytest.raises(InputError, match=cause) as refusal:
        read(tmp_path, **{name: text})
    assert "'ini' plugin" not in str(refusal.value)


def test_wrapped_lines_are_read_and_a_plain_file_keeps_its_own_error():
    assert unknown_plugin("/srv/my-site/servers.yml", WRAPPED).given == "'example.cloud.servers'"
    assert unknown_plugin("/srv/hosts.yml", WRAPPED) is None
    kept = without_noise(WRAPPED)
    assert ("not YAML inventory" in kept, "bad indentation" in kept) == (False, True)
