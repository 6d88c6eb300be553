# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
from __future__ import annotations

import signal
import subprocess
import sys

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.tracing import ptrace

# Runs in a process of its own, as a tracer waits for any child.
SLOW_TRACER = """
import os, runpy, subprocess, sys, time, types
ptrace = types.SimpleNamespace(**runpy.run_path(sys.argv[1]))
calls = {subprocess.Popen("yes", stdout=subprocess.DEVNULL).pid: 0 for _ in range(8)}
try:
    assert all(map(ptrace.attach, calls))
    for _ in range(1000):
        for pid, _status in ptrace.wait():
            calls[pid] += 1
            ptrace.resume(pid)
        if min(calls.values()) >= 20:
            break
        time.sleep(0.005)
    print(min(calls.values()))
finally:
    for pid in calls:
        os.kill(pid, 9)
"""


@pytest.mark.skipif(bool(ptrace.obstacle()), reason="needs ptrace")
def test_a_slow_tracer_serves_every_busy_process():
    assert int(subprocess.check_output([sys.executable, "-c", SLOW_TRACER, ptrace.__file__])) >= 20


# Traces the first process of a PID namespace, and prints its signal if that ends it while it is traced.
TRACE_FIRST_PROCESS = """
import ctypes, os, pathlib, sys
from ansible_collections.foundation.testbed.plugins.module_utils.tracing import ptrace, tracer
assert ctypes.CDLL(None).unshare(0x20000000) == 0
ready, go = os.pipe()
if not (pid := os.fork()):
    os.read(ready, 1)
    os.execv(sys.executable, [sys.executable, "-S", "-c", sys.argv[1]])
class Tracer(tracer.Tracer):
    def _attach(self):
        if not self._traced:
            assert ptrace.attach(pid)
            self._traced.add(pid)
            os.write(go, b"1")
    def _handle(self, thread, status):
        if thread == pid and not os.WIFSTOPPED(status):
            print(os.waitstatus_to_exitcode(status), flush=True)
            os._exit(0)
        super()._handle(thread, status)
Tracer({"units": [], "files": {"paths": []}, "action": "trace"}, pathlib.Path(sys.argv[2]), 20).run()
os.kill(pid, 9)
print("still running")
"""
MACHINE_CODE = """
import ctypes, mmap, threading
page = mmap.mmap(-1, 4096, prot=7)
page.write(bytes.fromhex("{}"))
thread = threading.Thread(target=ctypes.CFUNCTYPE(None)(ctypes.addressof(ctypes.c_char.from_buffer(page))))
thread.start()
thread.join()
"""


@pytest.mark.skipif(bool(ptrace.obstacle()), reason="needs ptrace")
@pytest.mark.parametrize(
    ("program", "ending"),
    [
        (MACHINE_CODE.format("8a042500000000c3"), -signal.SIGSEGV),
        (MACHINE_CODE.format("0f0bc3"), -signal.SIGILL),
        (MACHINE_CODE.format("ccc3"), -signal.SIGTRAP),
        ("import os; os.abort()", -signal.SIGSEGV),
        ("import signal; signal.signal(5, print)" + MACHINE_CODE.format("ccc3"), 0),
        ("import os; os.kill(1, 11)", 0),
    ],
    ids=["null pointer", "illegal instruction", "trap", "abort", "handled trap", "signal that is only sent"],
)
def test_the_first_process_of_a_container_ends_as_it_would_without_the_tracer(program, ending, tmp_path):
    command = [sys.executable, "-c", TRACE_FIRST_PROCESS, program, tmp_path / "report.json"]
    assert subprocess.check_output(command, text=True).splitlines()[-1] == str(ending)


WITHOUT_FIRST_THREAD = """
import pathlib, subprocess, sys, time
from ansible_collections.foundation.testbed.plugins.module_utils.linux import processes
from ansible_collections.foundation.testbed.plugins.module_utils.tracing import ptrace
server = subprocess.Popen([sys.executable, "-c", (
    "import ctypes, threading, time;"
    "threading.Thread(target=time.sleep, args=[60]).start(); ctypes.CDLL(None).pthread_exit(0)"
)])
try:
    while ") Z " not in pathlib.Path(f"/proc/{server.pid}/stat").read_text():
        time.sleep(0.01)
    assert processes.read_process(server.pid).pid == server.pid
    assert "pthread_exit" in processes.command_line(server.pid)
    assert ptrace.attach(server.pid)
finally:
    server.kill()
"""


@pytest.mark.skipif(bool(ptrace.obstacle()), reason="needs ptrace")
def test_a_process_whose_first_thread_has_ended_is_alive_and_can_be_traced():
    subprocess.run([sys.executable, "-c", WITHOUT_FIRST_THREAD], check=True, timeout=60)
