# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""All that is known about a failed run of a site, and the questions that every diagnosis asks of it."""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import dropwhile

from ...module_utils.agent.start_lines import START_S
from ...module_utils.oci.installed import UNIT as CONTAINER_UNIT
from ...module_utils.services import PeerGroup, short_name
from ...module_utils.words import listed
from ..inputs.printable import printable
from ..records.host_facts import HostFacts, UnitFacts
from ..records.log_lines import LogLine, journal_line
from ..records.log_message import ERROR, WARNING, template_of
from ..records.origins import Origin
from ..records.plan import Plan
from ..records.plan_faults import PlannedFault
from ..records.results import Results
from ..records.run_records import RunRecords
from ..records.short_names import short_names
from ..records.site_map import SiteMap

MAX_QUOTED = 240
AT_ONCE_S = 0.5
_SYSTEMDS_OWN = re.compile(r"\S+\.service: |(Failed to start|Start(ing|ed)|Stopp(ing|ed)) \S+\.service\b")
_STARTS = re.compile(r"Start(ing|ed)\b")
_OF_A_TRACEBACK = re.compile(r'Traceback |File "|raise |except ')
LogOf = Callable[[str, str], Iterable[LogLine]]


@dataclass(frozen=True)
class Scene:
    """A judged run, with what its hosts said afterwards.

    `site_map` is from a run without a fault; it is empty if there has been none. `log_of` returns the lines
    of a unit on a node.
    """

    plan: Plan
    results: Results
    records: RunRecords
    site_map: SiteMap
    facts: Mapping[str, HostFacts]
    origins: Sequence[Origin]
    log_of: LogOf
    has_booted: bool = False
    """Whether all hosts have just booted, and the plan has not run."""

    @cached_property
    def _short_names(self) -> dict[str, str]:
        return short_names(self.plan.hosts)

    def names(self, *nodes: str) -> str:
        """Return the short names of some hosts."""
        return listed([self._short_names.get(node, node) for node in nodes])

    def shortened(self, sentence: str, about: str = "") -> str:
        """Return a sentence of the judge with the hosts' short names.

        A name stays whole inside a longer one, a path or a URL. It also does if the thing that the sentence
        is `about` has it, such as a certificate that is named like its host.
        """
        for name, short in self._short_names.items():
            if name not in about:
                sentence = re.sub(rf"(?<![\w./@-]){re.escape(name)}(?![\w/-]|\.\w)", short, sentence)
        return sentence

    def group(self, node: str, unit: str) -> PeerGroup | None:
        """Return the hosts on which a node's unit does the same job; None if the unit is not listed."""
        groups = self.plan.site.peer_groups
        return next((group for group in groups if group.unit == unit and node in group.nodes), None)

    def label(self, node: str, unit: str) -> str:
        """Return what the user calls a unit; for a container, that is its service."""
        group = self.group(node, unit)
        return group.name if group and unit == CONTAINER_UNIT else short_name(unit)

    def unit_facts(self, node: str, unit: str) -> UnitFacts:
        """Return the properties of a unit; empty ones if its host has not answered."""
        return self.facts.get(node, HostFacts()).units.get(unit, UnitFacts())

    def window(self, fault: PlannedFault) -> tuple[float, float]:
        """Return when a fault began and ended. A reboot, for one, is observed only well after its start."""
        judged = next((one for one in self.results.faults if one.id == fault.id), None)
        return fault.start_s, judged.window(fault)[1] if judged else fault.end_s

    def hit_node(self, fault: PlannedFault) -> str:
        """Return the one node at which a fault is aimed; empty if there are several.

        All hosts take part in a partition. It is aimed at the one that loses more peers than any other.
        """
        lost = {node: len(fault.nodes.get(node, {}).get("blocked", ())) for node in fault.targets}
        most = [node for node in lost if lost[node] == max(lost.values())]
        return most[0] if len(most) == 1 else ""

    def hit_units(self, fault: PlannedFault, node: str) -> list[str]:
        """Return the units of a node at which a fault is aimed; none if it hits the whole host."""
        program = fault.nodes.get(node, {})
        units = program.get("units") or [program.get("unit")]
        return [unit for unit in units if isinstance(unit, str)]

    def units_were(self, fault: PlannedFault, node: str) -> str:
        """Return the start of a sentence on the units that a fault has hit, such as `nginx on web2 was`."""
        units = [self.label(node, unit) for unit in self.hit_units(fault, node)]
        if program := fault.params.get("program"):
            return f"{program} of {listed(units)} on {self.names(node)} was"
        return f"{listed(units)} on {self.names(node)} {'was' if len(units) == 1 else 'were'}"

    def during(self, fault: PlannedFault) -> str:
        """Return when something happened, such as `while nginx on web2 was paused`."""
        node = self.hit_node(fault)
        is_lasting = fault.kind.acts_throughout(fault.params)
        hits_units = bool(self.hit_units(fault, node))
        if hits_units and is_lasting:
            return f"while {self.units_were(fault, node)} {fault.kind.node_becomes(fault.params)}"
        if hits_units and fault.kind.crashes(fault.params):
            return f"after {self.units_were(fault, node)} killed"
        return "during the fault" if is_lasting else "after the fault"

    @property
    def first_fault_s(self) -> float:
        """When the first fault began; 0 in a run without one."""
        return min((fault.start_s for fault in self.plan.faults), default=0.0)

    def new_trouble(self, node: str, unit: str, from_s: float, to_s: float = math.inf) -> list[LogLine]:
        """Return a unit's errors and warnings in a period, except for those that it also logs when healthy.

        It was healthy before the first fault. What it logged at its last start before the run is usual only
        at another start: a balancer also misses its backends while they boot.
        """
        log = list(self.log_of(node, unit))
        trouble = [line for line in log if is_trouble(line)]
        healthy_until_s = -math.inf if self.has_booted else min(from_s, self.first_fault_s)
        usual = {template_of(line.text) for line in trouble if line.at_s < healthy_until_s}
        texts = self.facts.get(node, HostFacts()).start_lines.get(unit, ())
        at_start = {template_of(line.text) for text in texts if (line := journal_line({}, node, text))}
        starts_s = [line.at_s for line in log if _STARTS.match(line.text)]
        marks_no_starts = self.unit_facts(node, unit).container is not None

        def is_usual(line: LogLine) -> bool:
            template = template_of(line.text)
            is_near_start = any(abs(line.at_s - start_s) <= START_S for start_s in starts_s)
            return template in usual or (template in at_start and (is_near_start or marks_no_starts))

        return [line for line in trouble if from_s <= line.at_s <= to_s and not is_usual(line)]

    def first_error(self, units: Iterable[tuple[str, str]], from_s: float, to_s: float = math.inf) -> str:
        """Return the first new error of some units in a failure's period, by node and unit; else a warning.

        The unit's next line comes with it if that follows at once, as it often says what the unit did then.
        """
        lines = [
            (line.level != ERROR, line.at_s, node, unit, line.text)
            for node, unit in units
            for line in self.new_trouble(node, unit, from_s, to_s)
        ]
        if not lines:
            return ""
        _is_warning, at_s, node, unit, text = min(lines)
        return self.quote(node, unit, at_s, text)

    def quote(self, node: str, unit: str, at_s: float, text: str) -> str:
        """Return a line of a unit's log, with the next one if that follows at once."""
        rest = dropwhile(lambda line: (line.at_s, line.text) != (at_s, text), self.log_of(node, unit))
        soon = (line.text for line in rest if line.at_s <= at_s + AT_ONCE_S and _is_programs_own(line))
        quoted = " | ".join(printable(one, MAX_QUOTED) for one in list(dict.fromkeys(filter(None, soon)))[:2])
        return f"{self.label(node, unit)} on {self.names(node)}: {quoted}"

    def units_on(self, *nodes: str) -> list[tuple[str, str]]:
        """Return each of some nodes with each of its listed units."""
        return [(node, unit) for node in nodes for unit in self.plan.logs.units_on(node)]


def is_trouble(line: LogLine) -> bool:
    """Return whether a unit's own program speaks of an error or a failure in a line."""
    return line.level in (ERROR, WARNING) and _is_programs_own(line)


def _is_programs_own(line: LogLine) -> bool:
    return not (_SYSTEMDS_OWN.match(line.text) or _OF_A_TRACEBACK.match(line.text))
