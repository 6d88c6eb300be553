# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The files of `testbed new` link their schemas. Those of twins and the gallery are tested with them."""

from __future__ import annotations

import shutil
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.attached.logins import UsersInventory
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.new.new_attached import new_attached
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.new.new_files import write_files
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.new.new_system import new_files
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.request import TwinRequest
from ansible_collections.foundation.testbed.tests.support.compose_files import convert, write_compose
from ansible_collections.foundation.testbed.tests.support.editors import assert_fits_linked_schemas


def test_the_links_of_the_example_hold_in_a_clone_of_the_project(project, tmp_path_factory):
    write_files(project, new_files("own", project))
    assert_fits_linked_schemas(shutil.copytree(project, tmp_path_factory.mktemp("other") / "clone"), "own")


def test_a_second_system_uses_the_schemas_of_the_first(project):
    write_files(project, new_files("first", project))
    write_files(project, new_files("second", project))
    assert_fits_linked_schemas(project, "second")


@pytest.mark.parametrize("load", [None, "curl -f http://app/"])
def test_the_files_for_a_compose_file_fit(project, load):
    write_compose()
    convert(load=load)
    assert_fits_linked_schemas(project, "own")


def test_the_files_for_attached_hosts_fit(project, monkeypatch):
    output = "2: eth0 inet 192.0.2.{}/24\nnginx.service loaded active running"
    logins = {
        f"web{number}": SimpleNamespace(transport="ssh", groups=["web"], outputs=["", output.format(number)])
        for number in (1, 2)
    }
    monkeypatch.setattr(UsersInventory, "logins", lambda *_arguments: logins)
    (project / "hosts").write_text("[web]\nweb1\nweb2\n")
    new_attached("own", TwinRequest(inventories=["hosts"]), None)
    assert_fits_linked_schemas(project, "own")
