# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A load that only waits for the first line of a server."""

import asyncio

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent.port_probes import probe_ports
from ansible_collections.foundation.testbed.plugins.module_utils.checks.http_request import request_error
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.own_load import (
    OwnLoad,
    load_in_long_form,
)
from pydantic import ValidationError


async def against(greeting, ask):
    async def greet(reader, writer):
        writer.write(greeting)
        await reader.read()
        writer.close()

    async with await asyncio.start_server(greet, "127.0.0.1", 0) as server:
        return await ask(server.sockets[0].getsockname()[1])


@pytest.mark.parametrize(
    ("greeting", "succeeds"), [(b"220 mail ready\r\n", True), (b"421 too busy\r\n", False), (b"220", False)]
)
def test_it_succeeds_on_a_whole_line_with_its_text(greeting, succeeds):
    def ask(port):
        return request_error(OwnLoad(url=f"tcp://127.0.0.1:{port}", contains="220").request, "", 1.0)

    assert (asyncio.run(against(greeting, ask)) == "") == succeeds


def test_a_url_alone_is_enough_and_gets_a_low_rate():
    load = OwnLoad.model_validate(load_in_long_form("TLS://mail.test:993/"))
    assert (load.request["tls"], load.request["port"], load.usual_rate) == (True, 993, 5)


@pytest.mark.parametrize(
    "keys",
    [
        {"url": "tcp://mail"},
        {"url": "tcp://a@mail:25"},
        {"url": "tcp://mail:0"},
        {"url": "tcp://mail:25", "connections": "kept"},
    ],
)
def test_a_url_without_a_port_and_a_key_without_an_effect_are_refused(keys):
    with pytest.raises(ValidationError):
        OwnLoad(**keys)


def test_the_probe_finds_a_greeting():
    def ask(port):
        return asyncio.to_thread(probe_ports, False, [["127.0.0.1", port]], [])

    (probe,) = asyncio.run(against(b"* OK ready\r\n", ask))["probes"]
    assert probe == {"protocol": "greeting", "tls": False, "greeting": "* OK"}
