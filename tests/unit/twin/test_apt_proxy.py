# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""apt on a twin's host uses a proxy only if that accepts connections."""

import os
import socket
import subprocess
import sys

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.linux import apt_proxy


@pytest.mark.parametrize(
    ("settings", "scheme", "is_direct"),
    [
        ('Acquire::http {{ Proxy "{open}"; }}', "http", False),
        ('Acquire::http::Proxy "{open}";', "https", False),
        ('Acquire::http::Proxy "{open}"; Acquire::https::Proxy "DIRECT";', "https", True),
        ('Acquire::http::Proxy::other.example "{open}";', "http", True),
        ('Acquire::http::Proxy "{closed}";', "http", True),
        ('Acquire::http::Proxy "http://127.0.0.1:port";', "http", True),
        ("", "http", True),
    ],
)
def test_apt_goes_around_every_proxy_but_one_that_answers(tmp_path, settings, scheme, is_direct):
    with socket.create_server(("127.0.0.1", 0)) as server, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        ports = {"open": server.getsockname()[1], "closed": closed.getsockname()[1]}
        text = settings.format_map({name: f"http://127.0.0.1:{port}/" for name, port in ports.items()})
        (tmp_path / "settings").write_text(f'Dir::Etc "{tmp_path}";\n{text}\n')
        answer = subprocess.check_output(
            [sys.executable, "-IS", apt_proxy.__file__, f"{scheme}://mirror.example/debian"],
            env={**os.environ, "APT_CONFIG": str(tmp_path / "settings")},
        )
    assert answer == (b"DIRECT\n" if is_direct else b"")
