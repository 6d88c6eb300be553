# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A restore waits until each host has booted."""

from __future__ import annotations

from unittest.mock import Mock

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.containers import deployed_disks
from ansible_collections.foundation.testbed.plugins.module_utils.lab.command import LabError


def await_boot(monkeypatch, answers, is_running):
    monkeypatch.setattr(deployed_disks, "answers_ssh", Mock(side_effect=answers))
    deployed_disks._await_ssh(Mock(running=lambda: is_running), "10.0.0.11")


def test_a_host_that_has_answered_once_has_booted_although_it_is_too_busy_to_answer_again(monkeypatch):
    await_boot(monkeypatch, [False, True, False], is_running=True)


def test_a_host_that_has_ended_has_not_booted(monkeypatch):
    with pytest.raises(LabError, match="has not booted"):
        await_boot(monkeypatch, [False, False], is_running=False)
