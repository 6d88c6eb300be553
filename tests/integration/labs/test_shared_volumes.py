# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Services on different nodes share a volume for real; each reset and each lab has its own."""

from __future__ import annotations

import contextlib
import copy
import json
import os
import signal
import subprocess
import sys
import tarfile

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.containers.copies import copy_of
from ansible_collections.foundation.testbed.plugins.module_utils.containers.shared_disk import SharedDisk
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.module_utils.oci.installed import CRUN
from ansible_collections.foundation.testbed.plugins.module_utils.paths import STATE
from ansible_collections.foundation.testbed.plugins.plugin_utils.project import command
from ansible_collections.foundation.testbed.tests.support.oci_images import (
    debian_layers,
    entry,
    tar_of,
    write_image,
)
from own_project import call, cluster
from support import ROOT, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.slow]
NOTE = "./spool and media"
"""The volumes that a note lists, as faults do not reach them."""
COMPOSE = """
services:
  worker:
    image: docker-archive:app.tar
    command: sh /worker.sh
    user: nobody
    restart: unless-stopped
    read_only: true
    init: true
    volumes: [media:/media, /media/own, "./word:/media/word:ro", "./spool:/spool:ro"]
  web:
    image: docker-archive:app.tar
    command: python3 -m http.server -d /srv 80
    init: true
    restart: unless-stopped
    depends_on: [worker]
    volumes: ["media:/srv:ro", ./spool:/spool]
volumes: {media: {}}
"""
WORKER = b"""
test -e /media/labs || sleep 3
hostname -i >> /media/labs
echo '{"antithesis_setup": {"status": "complete"}}' >> $ANTITHESIS_OUTPUT_DIR/sdk.jsonl
exec sleep infinity
"""


def edit(path, **keys):
    path.write_text(yaml.safe_dump(yaml.safe_load(path.read_text()) | keys))


def inside(folder, node, script):
    output = call(folder, "ssh", node, "--", *CRUN, "exec", "main", "sh", "-c", f"echo output:; {script}")
    return " ".join(output.partition("output:")[2].split())


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    """A running project; `cluster` checks that it leaves no mount, loop device or file."""
    folder = tmp_path_factory.mktemp("sharing")
    media = entry(type=tarfile.DIRTYPE, uid=65534, mode=0o755)
    files = {
        "media": media,
        "media/logo": b"logo",
        "media/own": copy.copy(media),
        "srv/default": b"",
        "worker.sh": WORKER,
    }
    write_image(folder / "app.tar", [*debian_layers(), tar_of(files)])
    (folder / "compose.yaml").write_text(COMPOSE)
    (folder / "word").write_text("sesame")
    assert NOTE in call(
        folder, "new", "sharing", "--compose", "compose.yaml", "--load", "curl -fsS -m 2 web/labs"
    )
    edit(
        folder / "inventories/sharing/cluster.yml",
        testbed_id="sharing",
        subnet="10.77.181.0/24",
        metrics=False,
    )
    edit(
        folder / "roles/sharing/system.yml",
        compose={"files": ["../../compose.yaml"], "setup_complete": ["worker"]},
        antithesis=True,
        chain_episodes=False,
    )
    with cluster(folder, "sharing"):
        yield folder


def test_a_volume_starts_with_the_files_and_the_owner_in_the_first_services_image(project):
    assert inside(project, "web", "ls /srv; stat -c %U /srv") == "labs logo own word nobody"


def test_each_service_reads_what_the_other_writes_and_read_only_mounts_refuse(project):
    assert "Read-only" in inside(project, "web", "echo job > /spool/a; ! touch /srv/a 2>&1")
    assert "Read-only" in inside(project, "worker", "cp /spool/a /media/done; ! touch /spool/b 2>&1")
    assert inside(project, "web", "cat /srv/done") == "job"
    assert not (project / "spool").exists()


def test_mounts_inside_a_shared_volume_stay_private(project):
    assert inside(project, "worker", "touch /media/own/a && cat /media/word") == "sesame"
    assert inside(project, "web", "ls /srv/own; cat /srv/word") == ""


def test_a_shared_volume_is_limited_and_has_no_devices(project):
    assert inside(project, "web", "findmnt -no SIZE /spool; findmnt /spool | grep -o nodev") == "1.9G nodev"


def test_a_power_cut_misses_the_volume_and_the_verdict_says_so(project):
    inside(project, "worker", "echo kept > /media/before")
    cut = {
        "type": "power",
        "action": "crash",
        "lose_unsynced": True,
        "nodes": ["worker"],
        "at": "1s",
        "for": "1s",
    }
    edit(project / "scenarios/sharing_killed.yml", duration="12s", conditions=[cut])
    call(project, "run", "sharing_killed")
    assert any(
        NOTE in note for note in json.loads((project / "runs/latest/results.json").read_text())["notes"]
    )
    inside(project, "worker", "cat /media/before /media/word > /media/after")
    assert inside(project, "web", "cat /srv/after") == "kept sesame"


def test_up_keeps_the_volumes_and_a_reset_empties_them(project):
    inside(project, "web", "touch /spool/old; ln -s /etc /spool/link")
    inside(project, "worker", "touch /media/old; rm -f /media/logo")
    call(project, "up", "--force")
    inside(project, "worker", "test -e /spool/old")
    call(project, "reset", "--yes")
    assert inside(project, "web", "ls -A /spool; ls -A /srv") == "labs logo own word"


def writers_in(lab):
    """Return the addresses of the workers that have written to a lab's volume since its reset."""
    with contextlib.suppress(OSError):  # a reset has just removed the file
        return {word for file in SharedDisk(lab).folder.glob("*/labs") for word in file.read_text().split()}
    return set()


def test_each_lab_of_a_search_has_its_own_volumes(project):
    first = LabPaths(STATE, "sharing")
    second = copy_of(first, 2)
    line = [sys.executable, "-m", command.__name__, "search", "sharing", "--labs", "2"]
    variables = {**os.environ, "PYTHONPATH": str(ROOT / ".collections")}
    with subprocess.Popen(
        line, cwd=project, env=variables, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True
    ) as search:
        try:
            (theirs,) = wait_until(lambda: writers_in(second), "the second lab's worker", 240)
            (ours,) = wait_until(lambda: writers_in(first), "the first lab's worker", 60)
        finally:
            search.send_signal(signal.SIGINT)
            print(output := search.communicate()[0])
    assert ours != theirs
    assert NOTE in " ".join(output.split())
    assert not second.home.exists()
