# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run a locustfile as one load generator, and record its requests as a history.

Each generator runs its share of the users alone. There is no master, which a fault could cut off.
"""

from __future__ import annotations

import locust  # first, as it patches the standard library for gevent

# isort: split
import contextlib
import functools
import itertools
import json
import math
import random
import sys
import tempfile
import time
import traceback
from pathlib import Path
from signal import SIGINT, SIGTERM
from typing import Any

import gevent
from gevent.event import Event
from gevent.local import local
from locust.argument_parser import get_parser
from locust.env import Environment
from locust.util.load_locustfile import is_user_class

from ....plugins.module_utils.linux.files import write_json
from ....plugins.module_utils.load.early_end import EarlyEnd
from ....plugins.module_utils.load.final import NOTHING
from ....plugins.module_utils.load.locust import import_locustfile
from ....plugins.module_utils.load.main import allow_all_open_files
from ....plugins.module_utils.load.recorder import Recorder, Tally, summary
from ....plugins.module_utils.load.schedule import NS, level_at
from ....plugins.module_utils.run_clock import RunClock

TICK_S = 0.1
MOST_NAMES = 100
"""Requests with further names count as `other`: paths often contain ids."""


def user_classes(locustfile: dict[str, Any], folder: Path) -> list[Any]:
    """Import the locustfile from a folder, and return its users; raises ImportError."""
    classes = list(filter(is_user_class, vars(import_locustfile(locustfile, folder)).values()))
    if not classes:
        raise ImportError("it has no User class")
    return classes


def default_options() -> Any:
    """Return Locust's options and those that the locustfile adds; exits if one of them is required."""
    return get_parser(default_config_files=[]).parse_args([])


class Generator:
    """One generator's users, and their records."""

    def __init__(self, program: dict[str, Any], start_wall_ns: int, out: Path) -> None:
        self.program, self.out, self.clock = program, out, RunClock(start_wall_ns)
        self.recorder, self.tally = Recorder(str(out), program["generator"], start_wall_ns, []), Tally()
        (self.group,) = program["clients"]
        self.numbers = itertools.count(program["index"], program["generators"])
        self.names: set[str] = set()
        self.current, self.stop = local(), Event()

    def on_the_cluster(self, user_class: Any) -> Any:
        """Return a class whose users are spread over the nodes, and whose requests time out."""
        generator, timeout_s = self, self.program["operation_timeout_s"]
        endpoints = list(self.group["endpoints"].items())

        class User(user_class):
            network_timeout = connection_timeout = timeout_s
            testbed_stopped = False

            def __init__(self, environment: Any) -> None:
                self.testbed_number = next(generator.numbers)
                self.testbed_node, address = endpoints[self.testbed_number % len(endpoints)]
                self.testbed_heard_s = generator.clock.now_s()
                self.host = f"http://{address}:{generator.program['locustfile']['port']}"
                super().__init__(environment)
                if isinstance(self, locust.HttpUser):
                    self.client.request = functools.partial(self.client.request, timeout=timeout_s)

            def run(self) -> None:
                generator.current.user = self
                while not self.testbed_stopped:  # a user that ends, say after a failed login, starts again
                    with contextlib.suppress(Exception):  # recorded by on_error
                        super().run()
                        if not self.testbed_stopped:
                            self.wait()
                    gevent.sleep(0 if self.testbed_stopped else TICK_S)

            def stop(self, force: bool = False) -> Any:
                self.testbed_stopped = True
                return super().stop(force)

        User.__name__ = user_class.__name__
        return User

    def on_request(
        self, request_type: str, name: str, response_time: Any, exception: Any = None, **_: Any
    ) -> None:
        """Record a request that has ended, without its query, which may hold secrets."""
        error = (
            None if exception is None else f"{type(exception).__name__}: {exception}".partition("?")[0][:100]
        )
        began_s = self.clock.now_s() - (response_time or 0) / 1e3
        self.record(
            getattr(self.current, "user", None), f"{request_type} {name}".partition("?")[0], began_s, error
        )

    def on_error(self, user_instance: Any, exception: Exception, **_: Any) -> None:
        """Record an exception in a task as a failed operation."""
        self.tally.traceback = self.tally.traceback or traceback.format_exc(limit=-3)
        self.record(getattr(self.current, "user", None), "task", self.clock.now_s(), type(exception).__name__)

    def record(self, user: Any, f: str, began_s: float, error: str | None) -> None:
        """Write both lines of an operation that ends now."""
        if len(self.names) < MOST_NAMES:
            self.names.add(f)
        f, outcome, now_s = f if f in self.names else "other", "info" if error else "ok", self.clock.now_s()
        process, node = (user.testbed_number, user.testbed_node) if user else (-1, None)
        head = (self.tally.sent, int(began_s * NS), self.group["name"], "")
        self.recorder.line("invoke", head, process, f, None, int(began_s * NS), node, None, "main")
        self.recorder.line(outcome, head, process, f, None, int(now_s * NS), node, error, "main")
        self.tally.ask(node)
        self.tally.complete(outcome, not error, node, now_s - began_s)
        if user:
            user.testbed_heard_s = now_s

    def run(self) -> int:
        """Run the load and write its summary; returns the exit status."""
        random.seed(self.program["seed"])
        classes = user_classes(self.program["locustfile"], self.out / f"locust.{self.program['generator']}")
        environment = Environment(
            user_classes=list(map(self.on_the_cluster, classes)),
            events=locust.events,
            parsed_options=default_options(),
            stop_timeout=self.program["duration_s"] + 2 * self.program["final_read_timeout_s"],
        )
        environment.events.request.add_listener(self.on_request)
        environment.events.user_error.add_listener(self.on_error)
        environment.events.test_stopping.add_listener(lambda **_: self.stop.set())  # the locustfile may quit
        runner = environment.create_local_runner()
        environment.events.init.fire(environment=environment, runner=runner, web_ui=None)
        for number in (SIGINT, SIGTERM):
            gevent.signal_handler(number, self.stop.set)
        finished = self.follow_levels(runner)
        if finished:
            self.await_users(runner)
        self.report("done" if finished else "stopped")
        name, tally = self.program["generator"], self.tally
        own = summary(name, tally.sent, tally, time.process_time(), NOTHING, finished, self.recorder.written)
        write_json(self.out / f"load.{name}.json", own)
        return int(not finished)

    def follow_levels(self, runner: Any) -> bool:
        """Start and stop users as planned; returns whether the end was reached."""
        program, users, per_second = self.program, 0, round(1 / TICK_S)
        for tick in range(math.ceil(program["duration_s"] / TICK_S) + 1):
            if self.stop.wait(max(0.0, tick * TICK_S - self.clock.now_s())):
                return False
            self.tally.lateness_ns.append(max(0, int((self.clock.now_s() - tick * TICK_S) * NS)))
            level = math.ceil(level_at(program["levels"], tick * TICK_S))
            wanted = len(range(program["index"], level, program["generators"]))
            if wanted != users:
                runner.start(wanted, spawn_rate=abs(wanted - users))
                users = wanted
            if tick and tick % per_second == 0:
                self.tally.end_second(tick // per_second - 1)
                self.report("main")
                if tick // per_second >= EarlyEnd.read(self.out).at_s:
                    break
        return True

    def await_users(self, runner: Any) -> None:
        """Let users finish their tasks. Locust never reports a request that hangs, so record those."""
        patience_s = self.program["final_read_timeout_s"]
        gevent.spawn(runner.stop).join(patience_s)
        for user in [greenlet.args[0] for greenlet in runner.user_greenlets if greenlet]:
            if self.clock.now_s() - user.testbed_heard_s >= patience_s:
                self.record(user, "task", user.testbed_heard_s, "timeout")

    def report(self, phase: str) -> None:
        """Write the history so far, and the progress."""
        self.recorder.flush()
        progress = self.tally.progress(self.clock.now_s(), phase)
        write_json(self.out / f"progress.{self.program['generator']}.json", progress)


def main(*arguments: str) -> int:
    """Run the generator `FOLDER NAME`; without arguments, only import the locustfile on standard input."""
    if not arguments:
        with tempfile.TemporaryDirectory() as folder:
            user_classes(json.load(sys.stdin), Path(folder))
            default_options()
        return 0
    folder, name = arguments
    allow_all_open_files()
    program = json.loads(Path(folder, "program.json").read_text(encoding="utf-8"))
    (own,) = (part for part in program["load"] if part["generator"] == name)
    return Generator(own, program["start_wall_ns"], Path(folder)).run()


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
