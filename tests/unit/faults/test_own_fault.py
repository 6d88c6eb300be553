# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The example fault in docs/dev/adding-a-fault.md is complete: it holds, is detected, and leaves nothing."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from pathlib import Path

import yaml

ROOT = Path(__file__).parents[3]
PAGE = ROOT / "docs/dev/adding-a-fault.md"
BEFORE = """
import json, sys
from types import ModuleType
package = "ansible_collections.foundation.testbed.plugins.module_utils.faults"
module = ModuleType(f"{package}.blackhole")
module.__package__ = package
sys.modules[module.__name__] = module
exec(sys.stdin.read(), vars(module))
from ansible_collections.foundation.testbed.plugins.module_utils.fault import ClusterView, Context, Targets
"""


def tried(script, *around):
    """Run a script with the page's fault as `module.FAULT`, and return what it prints."""
    (code,) = re.findall(r"```python\n(.*?)```", PAGE.read_text(encoding="utf-8"), re.S)
    command = [*around, sys.executable, "-c", BEFORE + script]
    return json.loads(
        subprocess.run(command, input=code, text=True, check=True, stdout=subprocess.PIPE).stdout
    )


def test_it_holds_is_seen_and_leaves_nothing():
    """The script runs in its own network namespace, where any user may change routes."""
    lived = """
cluster = ClusterView("t", {"n1": "10.9.0.1", "n2": "10.9.0.2"}, {}, {}, {})
programs = module.FAULT.plan({"peer": "n2"}, Targets(["n1", "n2"], cluster, None))
fault = module.FAULT(Context("run", "hole", programs.pop("n1"), 0, 0, False))
assert not programs
seen = [fault.evidence()["present"]]
fault.apply()
seen += [fault.evidence(), fault.traces()]
for _ in range(2):
    fault.revert(fault.undo())
print(json.dumps([*seen, fault.evidence()["present"], fault.leftovers()]))
"""
    assert tried(lived, "unshare", "--user", "--map-root-user", "--net") == [
        False, {"present": True, "effective": True}, ["10.9.0.2"], False, [],
    ]  # fmt: skip


def test_its_module_is_written_from_its_class():
    documented = """
from ansible_collections.foundation.testbed.plugins.plugin_utils.fault_modules import fault_module
print(json.dumps(fault_module("blackhole")))
"""
    module = tried(documented)
    documentation = yaml.safe_load(module.split('"""')[1])
    assert list(documentation["options"]) == ["peer"]
    assert "-m foundation.testbed.blackhole -a 'for=30s peer=n2'" in module
