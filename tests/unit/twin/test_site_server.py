# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The nodes of a twin are created side by side, by a module that Ansible runs from a zip file."""

from __future__ import annotations

import subprocess
import sys
import zipfile
from pathlib import Path

MODULE_UTILS = Path(__file__).parents[3] / "plugins/module_utils"
SCRIPT = """
import linecache, sys
from concurrent.futures import ThreadPoolExecutor
sys.path.insert(0, sys.argv[1])
from utils.lab.site_server import stand_in_files
sys.setswitchinterval(1e-6)
for _ in range(150):
    linecache.clearcache()
    with ThreadPoolExecutor(6) as pool:
        assert len(set(map(repr, pool.map(stand_in_files, [{}] * 6)))) == 1
"""


def test_many_threads_get_the_same_stand_ins_from_a_zip_file(tmp_path):
    with zipfile.ZipFile(tmp_path / "module.zip", "w") as archive:
        for package in ("", "lab/", "linux/", "oci/"):
            archive.writestr(f"utils/{package}__init__.py", "")
            for path in (MODULE_UTILS / package).glob("[a-z]*.py"):
                archive.write(path, f"utils/{package}{path.name}")
    subprocess.run([sys.executable, "-c", SCRIPT, tmp_path / "module.zip"], check=True)
