# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Translate a Chaos Toolkit experiment into a scenario. Pure.

The toolkit runs the method, the hypothesis and the rollbacks, one activity after another. Each fault of a
scenario has a start and an end time instead; it ends when a later activity reverts it.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ...module_utils.mistake import Mistake
from ...module_utils.quantities import as_number
from ...module_utils.values import MAX_FAULT_S
from ..inputs.validation import InputError, as_duration, word
from ..scenario.promises import HEALTHY as HEALTHY_STATE
from .activities import activity, function_of, healthy_probe
from .configuration import configured_values, filled
from .timeline import Event, Timeline
from .words import Begin, Origin, Surroundings, Unmapped

# Seconds of load before and after the experiment, and the time allowed for the recovery.
LEAD_S, SETTLE_S, RECOVERY_S = 5, 20, 15

HYPOTHESIS = "steady-state-hypothesis"
# Keys that do not change what the experiment does.
DESCRIPTIVE = {"version", "title", "description", "tags", "contributions", "extensions", "secrets"}
HANDLED = {HYPOTHESIS, "method", "rollbacks", "configuration", "runtime", "controls"}


@dataclass(frozen=True)
class Translation:
    """A scenario, the action of each condition, and remarks on parts that have no exact counterpart."""

    scenario: dict[str, Any]
    origins: list[Origin]
    unmapped: list[Mistake]
    warnings: list[Mistake]

    def in_experiment(self, mistake: Mistake) -> Mistake:
        """Return a mistake in one of the scenario's conditions as a mistake in its action."""
        for place, origin in enumerate(self.origins):
            condition = f"conditions[{place}]"
            if mistake.is_within(condition):
                return origin.remark("", f"as a fault, {mistake.moved(condition, '').unplaced()}")
        return mistake


def is_experiment(data: object) -> bool:
    """Whether parsed data is a Chaos Toolkit experiment, not a scenario."""
    keys = set(data) if isinstance(data, Mapping) else set()
    return bool(keys & {"method", HYPOTHESIS}) and ("title" in keys or "system" not in keys)


def translate(experiment: Mapping[str, Any], system: str, around: Surroundings) -> Translation:
    """Translate an experiment into a scenario; raises InputError if it has no action that causes a fault."""
    walk = _Walk(experiment, around)
    timeline = Timeline(walk.events, walk.now_s)
    unmapped = [*walk.unmapped, *timeline.unmapped]
    if not timeline.spans:
        raise InputError([*unmapped, Mistake("method", given="no action that causes a fault")])
    last_s = max([walk.now_s, *(span.end_s or 0 for span in timeline.spans)])
    scenario = {
        "name": str(experiment.get("title") or "experiment")[:100],
        "description": " ".join(str(experiment.get("description") or "").split()),
        "system": system,
        "duration": as_duration(math.ceil(last_s) + SETTLE_S),
        "workload": {"rate": 100},
        "conditions": list(timeline.conditions()),
        **({"steady_state": [{"state": HEALTHY_STATE, "is": True}]} if walk.steady else {}),
        "success_criteria": {"data_consistency": 1.0, "recovery_time": as_duration(RECOVERY_S)},
    }
    origins = [span.origin for span in timeline.spans]
    return Translation(scenario, origins, unmapped, [*walk.warnings, *timeline.warnings])


class _Walk:
    """Goes through the experiment in order, and notes the time of each action."""

    def __init__(self, experiment: Mapping[str, Any], around: Surroundings):
        self.around = around
        self.events: list[Event] = []
        self.unmapped: list[Mistake] = []
        self.warnings: list[Mistake] = []
        self.steady = False
        self.now_s = float(LEAD_S)
        self.values = configured_values(self._part(experiment, "configuration", dict))
        hypothesis = self._part(experiment, HYPOTHESIS, dict)
        parts = {
            "method": self._part(experiment, "method", list),
            f"{HYPOTHESIS}.probes": self._part(hypothesis, "probes", list, Origin(HYPOTHESIS)),
            "rollbacks": self._part(experiment, "rollbacks", list),
        }
        entries = (entry for part in parts.values() for entry in part if isinstance(entry, Mapping))
        self.by_name = {str(entry.get("name")): entry for entry in entries if "ref" not in entry}
        if not self._runs_rollbacks(self._part(experiment, "runtime", dict)):
            del parts["rollbacks"]
        for key, part in parts.items():
            # The toolkit waits for the activities in the background before it goes on to the next part.
            ends_s = [self._activity(f"{key}[{i}]", entry) for i, entry in enumerate(part)]
            self.now_s = max([self.now_s, *ends_s])
        self._controls(hypothesis, Origin(HYPOTHESIS))
        self._controls(experiment, Origin(""))
        unknown = (key for key in experiment if key not in DESCRIPTIVE | HANDLED)
        self.unmapped += [Mistake(word(key), "it has no counterpart") for key in unknown]

    def _part(self, holder: Mapping[str, Any], key: str, kind: type, origin: Origin | None = None) -> Any:
        """Return the list or mapping under a key; an empty one if it is missing or, as reported, wrong."""
        value = holder.get(key) or kind()
        if not isinstance(value, kind):
            self.unmapped.append(
                (origin or Origin("")).remark(key, f"not a {'list' if kind is list else 'mapping'}")
            )
            return kind()
        return value

    def _controls(self, holder: Mapping[str, Any], origin: Origin) -> None:
        for i, _control in enumerate(self._part(holder, "controls", list, origin)):
            self.unmapped.append(origin.remark(f"controls[{i}]", "it has no counterpart"))

    def _runs_rollbacks(self, runtime: Mapping[str, Any]) -> bool:
        """Whether the toolkit runs the rollbacks when the hypothesis holds; warns about other strategies."""
        hypothesis, rollbacks = (
            self._part(runtime, key, dict, Origin("runtime")).get("strategy", "default")
            for key in ("hypothesis", "rollbacks")
        )
        if hypothesis != "default":
            self.warnings.append(
                Mistake("runtime.hypothesis", "the steady state is checked before and after the run")
            )
        if skipped := rollbacks in ("never", "deviated"):
            self.warnings.append(
                Mistake("runtime.rollbacks", "they are not run, but every fault ends with the method")
            )
        return not skipped

    def _activity(self, where: str, entry: Any) -> float:
        """Translate an activity, and return when it ends. Its pauses count even if it has no counterpart."""
        background = isinstance(entry, Mapping) and entry.get("background")
        if isinstance(entry, Mapping) and "ref" in entry:
            entry = self.by_name.get(str(entry["ref"]))
        if not isinstance(entry, Mapping) or not isinstance(entry.get("provider"), Mapping):
            self.unmapped.append(Mistake(where, "not an activity"))
            return self.now_s
        origin = Origin(where, str(entry.get("name", "")), function_of(entry["provider"]))
        self._controls(entry, origin)
        pauses_s = self._pauses(entry, origin)
        end_s = self.now_s + pauses_s.get("before", 0)
        try:
            end_s += self._perform(entry, origin, round(end_s, 3))
        except Unmapped as error:
            self.unmapped.append(origin.remark(error.where, error.why))
        end_s = round(end_s + pauses_s.get("after", 0), 3)
        self.now_s = self.now_s if background else end_s
        return end_s

    def _pauses(self, entry: Mapping[str, Any], origin: Origin) -> dict[str, float]:
        pauses_s = {}
        for key, value in self._part(entry, "pauses", dict, origin).items():
            where = f"pauses.{word(key)}"
            if key not in ("before", "after"):
                self.warnings.append(origin.remark(where, "it is ignored, as by the toolkit"))
                continue
            try:
                seconds = as_number(filled(value, self.values, where) or 0)
                if not isinstance(seconds, (int, float)) or not 0 <= seconds <= MAX_FAULT_S:
                    raise Unmapped(where, f"{seconds!r} is not a number of seconds up to six hours")
                pauses_s[key] = float(seconds)
            except Unmapped as error:
                self.unmapped.append(origin.remark(error.where, error.why))
        return pauses_s

    def _perform(self, entry: Mapping[str, Any], origin: Origin, at_s: float) -> float:
        """Note what an activity does, and return how many seconds it takes; raises Unmapped."""
        if entry.get("dry"):
            raise Unmapped("dry", "it has no counterpart")
        provider, in_hypothesis = (
            filled(entry["provider"], self.values, "provider"),
            HYPOTHESIS in origin.where,
        )
        if entry.get("type") == "probe" or in_hypothesis:
            healthy_probe(provider, filled(entry.get("tolerance"), self.values, "tolerance"), self.around)
            self.steady |= in_hypothesis
            if provider["type"] == "http":
                self.warnings.append(
                    origin.remark("", "the request is not sent; the system's own health check is used")
                )
        elif done := activity(provider, self.around):
            self.events.append(Event(at_s, origin, done))
            return done.lasts_s if isinstance(done, Begin) else 0
        return 0
