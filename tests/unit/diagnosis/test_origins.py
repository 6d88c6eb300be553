# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The user's Ansible reports which task looks after each file, package and unit; a host, what they name."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

from ansible_collections.foundation.testbed.plugins.module_utils.agent.unit_facts import mentions
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.origins import (
    Origin,
    parse_origins,
    read_origins,
    write_origins,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible import origin_events
from hypothesis import given
from hypothesis import strategies as st

STAND_IN = "#!/bin/sh\n# WANT_JSON\necho '{}'\n"
TASKS = """\
- template: {src: "{{ item }}.j2", dest: "{{ out }}/{{ item }}"}
  loop: [one, two]
  notify: Handle
- copy: {content: "{{ secret }}", dest: "{{ out }}/inline"}
- copy: {src: plain, dest: "{{ out }}/"}
- {copy: {content: "", dest: "{{ out }}/{{ secret }}"}, no_log: true}
- {copy: {content: "", dest: "{{ out }}/{{ item }}"}, no_log: true, loop: ["{{ secret }}2"]}
- lineinfile: {path: "{{ out }}/one", line: "{{ secret }}"}
- file: {path: "{{ out }}/folder", state: directory}
- file: {path: "{{ out }}/gone", state: absent}
- {copy: {content: "", dest: "{{ out }}/skipped"}, when: false}
- apt: {name: "nginx, https://me:{{ secret }}@example.test/a.deb"}
- systemd: name={{ unit }} state=started enabled={{ at_boot }}
"""
FILES = {
    "roles/web/tasks/main.yml": TASKS,
    "roles/web/handlers/main.yml": "- {name: Handle, systemd: {name: other, state: restarted}}",
    "roles/web/templates/one.j2": "{{ secret }}",
    "roles/web/templates/two.j2": "",
    "roles/web/files/plain": "",
    "library/apt": STAND_IN,
    "library/systemd": STAND_IN,
    "out/.keep": "",
    "play.yml": """
- hosts: all
  gather_facts: false
  vars: {secret: hunter2, out: "{{ playbook_dir }}/out", unit: nginx, at_boot: false}
  roles: [web]
""",
}


def test_each_file_package_and_unit_has_its_task_and_template_and_no_secret(tmp_path):
    for name, text in (FILES | {"callbacks/events.py": Path(origin_events.__file__).read_text()}).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    python = f"ansible_python_interpreter={sys.executable}"
    done = subprocess.run(
        [shutil.which("ansible-playbook"), "-i", "n1,", "-c", "local", "-e", python, "play.yml"],
        cwd=tmp_path,
        env={
            **os.environ,
            "ANSIBLE_CALLBACK_PLUGINS": str(tmp_path / "callbacks"),
            "ANSIBLE_PIPELINING": "1",
        },
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    assert (done.returncode, "callback" in done.stderr, "DEPRECATION" in done.stderr) == (0, False, False)
    events = (tmp_path / origin_events.FILE).read_text()
    assert "hunter2" not in events
    origins = parse_origins(events, tmp_path)
    assert [
        (one.place.removeprefix("roles/web/tasks/main.yml:"), one.verb, Path(one.name).name, one.source)
        for one in origins
    ] == [
        ("1", "wrote", "one", "roles/web/templates/one.j2"),
        ("1", "wrote", "two", "roles/web/templates/two.j2"),
        ("4", "wrote", "inline", ""),
        ("5", "wrote", "plain", "roles/web/files/plain"),
        ("8", "wrote", "one", ""),
        ("9", "created", "folder", ""),
        ("12", "installed", "nginx", ""),
        ("13", "started", "nginx", ""),
        ("13", "disabled", "nginx", ""),
    ]
    write_origins(tmp_path, origins)
    assert read_origins(tmp_path) == origins


def test_a_lab_that_an_earlier_release_has_deployed_has_no_origins(tmp_path):
    assert read_origins(tmp_path) == []


@given(st.text(), st.text())
def test_whatever_a_task_writes_into_the_record_becomes_printable_or_is_dropped(junk, name):
    line = Origin.model_construct(host="n1", verb="wrote", name=name, place="a:1").model_dump_json()
    origins = parse_origins(f"{junk}\n{line}", Path("/repository"))
    assert origins[-1].name.isprintable()


def test_a_file_names_an_address_only_if_it_has_all_of_it_and_no_more(tmp_path):
    texts = {"exact": "server 10.0.0.1:80.", "longer": "10.0.0.10 110.0.0.1", "name": "web1.example web1-b"}
    for name, text in texts.items():
        (tmp_path / name).write_text(text)
    files = [str(tmp_path / name) for name in (*texts, "missing", ".")]
    assert mentions(files, ["10.0.0.1", "web1"]) == {"10.0.0.1": [str(tmp_path / "exact")]}
