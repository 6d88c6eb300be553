# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Try ways out of a twin, and print the names of those that are open.

Usage: ways_out.py JSON, a mapping of names to [kind, target]. Every target is a server of the test's own.
"""

from __future__ import annotations

import json
import socket
import subprocess
import sys


def connects(family, address):
    with socket.socket(family) as connection:
        connection.settimeout(2)
        return connection.connect_ex(address) == 0


def is_open(kind, target):
    if kind == "tcp":
        return connects(socket.AF_INET, tuple(target))
    if kind == "unix":
        return connects(socket.AF_UNIX, target.replace("@", "\0"))
    return subprocess.run(target, capture_output=True, check=False, timeout=30).returncode == 0


print("open:", json.dumps(sorted(name for name, way in json.loads(sys.argv[1]).items() if is_open(*way))))
