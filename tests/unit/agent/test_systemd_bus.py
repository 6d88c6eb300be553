# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A unit's state, read from the messages of systemd's private socket."""

from __future__ import annotations

import io
import struct
import subprocess

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.linux import service_units, systemd_bus
from hypothesis import given
from hypothesis import strategies as st

ERROR = 3


def sized(data):
    return struct.pack("=I", len(data)) + data


def message(properties, kind=systemd_bus.METHOD_RETURN):
    """Return a message without header fields; each property has its signature, alignment and bytes."""
    body = bytes(4)
    for name, (signature, alignment, data) in properties.items():
        body += (
            bytes(-len(body) % 8) + sized(name.encode()) + b"\0" + bytes([len(signature)]) + signature + b"\0"
        )
        body += bytes(-len(body) % alignment) + data
    return systemd_bus.HEADER.pack(systemd_bus.NATIVE_ORDER, kind, 0, 1, len(body), 1, 0) + body


def text(value):
    return b"s", 4, sized(value.encode()) + b"\0"


def unit(status="", job=0, invocation=b""):
    return {
        "StatusText": text(status),
        "ExecMainPID": (b"u", 4, struct.pack("=I", 1)),
        "MainPID": (b"u", 4, struct.pack("=I", 86)),
        "NRestarts": (b"u", 4, struct.pack("=I", 2)),
        "Id": text("db.service"),
        "LoadState": text("loaded"),
        "ActiveState": text("deactivating"),
        "SubState": text("stop"),
        "ActiveEnterTimestampMonotonic": (b"t", 8, struct.pack("=Q", 1_500_000)),
        "Job": (b"(uo)", 8, struct.pack("=I", job) + sized(b"/") + b"\0"),
        "InvocationID": (b"ay", 4, sized(invocation)),
    }


@given(
    st.text(st.sampled_from("\x01\x02sIdJob ")),
    st.integers(0, 2**32 - 1),
    st.sampled_from([b"", b"\xab" * 16]),
)
def test_a_state_is_read_whatever_the_server_says_about_itself(status, job, invocation):
    assert service_units.state_in(message(unit(status, job, invocation))) == service_units.UnitState(
        "db.service", "loaded", "deactivating", "stop", 86, 2, invocation.hex(), 1.5, job > 0
    )


@pytest.mark.parametrize("triggers", [b"", sized(b"db.socket") + b"\0"])
def test_a_state_has_the_result_and_says_whether_anything_triggers_the_unit(triggers):
    own = {
        "ReloadResult": text("success"),
        "Result": text("timeout"),
        "TriggeredBy": (b"as", 4, sized(triggers)),
    }
    state = service_units.state_in(message(unit() | own))
    assert (state.has_timed_out, bool(state.triggers)) == (True, bool(triggers))


def test_signals_before_a_reply_are_skipped():
    stream = io.BytesIO(message(unit("other"), systemd_bus.SIGNAL) + message(unit()))
    assert systemd_bus.read_reply(stream) == message(unit())


@pytest.mark.parametrize("data", [b"", message(unit())[:-1], message(unit(), ERROR)])
def test_an_error_or_half_a_reply_is_no_state(data):
    with pytest.raises((OSError, struct.error)):
        systemd_bus.read_reply(io.BytesIO(data))


def test_a_name_is_escaped_as_systemd_does():
    assert b"/unit/_37a_2db_401_2eservice\0" in systemd_bus.get_all("7a-b@1.service", 1)


def test_systemctl_is_asked_if_the_socket_cannot_be_used(monkeypatch):
    shown = subprocess.CompletedProcess([], 0, "Id=db.service\n", "")
    monkeypatch.setattr(service_units, "systemctl", lambda *_arguments: shown)
    assert [state.name for state in service_units.show(["db"])] == ["db.service"]
