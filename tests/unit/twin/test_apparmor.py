# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin gets an AppArmor namespace, or else a warning that this machine's profiles apply."""

from __future__ import annotations

from unittest import mock

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.containers import apparmor
from ansible_collections.foundation.testbed.plugins.modules import container_lab


@pytest.fixture(autouse=True)
def kernel(tmp_path, monkeypatch):
    monkeypatch.setattr(apparmor, "NAMESPACES", tmp_path / "namespaces")
    monkeypatch.setattr(apparmor, "SWITCH", tmp_path / "enabled")
    monkeypatch.setattr(container_lab, "wanted_nodes", lambda _params: [])


def warnings_of_up(is_twin=True):
    module = mock.MagicMock(check_mode=False)
    lab = mock.MagicMock()
    lab.paths.testbed_id = "site"
    lab.ensure.side_effect = lambda *_arguments: apparmor.ensure("site")
    record = mock.Mock()
    record.decide.return_value = mock.Mock(warnings=[], specs=[mock.Mock(site=is_twin or None)])
    container_lab.make_present(module, lab, record)
    return [call.args[0] for call in module.warn.call_args_list]


def test_only_a_twin_whose_namespace_cannot_be_created_gets_a_warning():
    apparmor.SWITCH.write_text("Y\n")
    (warning,) = warnings_of_up()
    assert "AppArmor" in warning
    assert warnings_of_up(is_twin=False) == []
    apparmor.NAMESPACES.mkdir()
    assert warnings_of_up() == []


def test_a_machine_without_apparmor_gets_no_warning():
    assert warnings_of_up() == []
    apparmor.SWITCH.write_text("N\n")
    assert warnings_of_up() == []
