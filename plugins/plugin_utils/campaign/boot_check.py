# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Turn what a twin lacks after a boot into a record with causes, while its lab is still in that state."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from ..diagnosis.boots import diagnose_boot, has_failed_to_start, refused_host
from ..diagnosis.companions import diagnose_missing_program
from ..diagnosis.diagnosis import Topic
from ..diagnosis.down_unit import DownUnit
from ..diagnosis.firewall import diagnose_firewall
from ..diagnosis.scene import Scene
from ..engine.examining import ask_for_boot_facts, ask_for_facts
from ..engine.hosts import Hosts
from ..engine.run import Run
from ..inputs.printable import printable
from ..records.host_facts import BootFacts
from ..records.log_lines import LogLine, journal_line
from ..records.origins import Origin
from ..records.results import Results
from ..records.run_records import RunRecords
from ..records.site_map import SiteMap
from ..strategy.boots import MAX_MISSING, Boot, Missing
from ..twin.unaided_boot import FIREWALL, BootLack


def explain_boot(lacks: Sequence[BootLack], run: Run, hosts: Hosts, origins: Sequence[Origin]) -> Boot:
    """Ask the hosts about their units, and explain each lack. The `run` only names the hosts and units."""
    plan = run.plan
    boot_facts = ask_for_boot_facts(run, hosts) if lacks else {}

    def log_of(node: str, unit: str) -> list[LogLine]:
        lines = boot_facts.get(node, BootFacts()).journals.get(unit, ())
        return list(filter(None, (journal_line({}, node, line) for line in lines)))

    results = Results(run=run.name, scenario=plan.scenario.name, verdict="unknown")
    facts = ask_for_facts(run, hosts, origins, log_of, run.state.began_wall_ns)
    scene = Scene(plan, results, RunRecords(plan), SiteMap(), facts, origins, log_of, has_booted=True)
    inside = {*plan.hosts, *plan.checks.floating_addresses}
    for own in boot_facts.values():
        inside.update(name.lower() for name in own.names)
    not_restarted = []
    for group in plan.site.peer_groups:
        if scene.unit_facts(group.nodes[0], group.unit).restart == "no":
            not_restarted.append(group.name)
    missing = [_explain(lack, scene, inside) for lack in lacks[:MAX_MISSING]]
    return Boot(missing=missing, not_restarted=not_restarted)


def _explain(lack: BootLack, scene: Scene, inside: Collection[str]) -> Missing:
    missing = Missing(part=lack.part, kind=lack.kind, words=printable(scene.shortened(lack.words), 300))
    if lack.part == FIREWALL and not lack.group:
        missing.diagnosis = diagnose_firewall(lack.nodes, missing.words, scene.origins)
        missing.is_certain = True
        missing.only_lacks_start = True  # the site serves without it, so no reset runs the playbooks
    if not (lack.group and lack.nodes):
        return missing
    down = DownUnit(scene, lack.nodes[0], lack.group.unit)
    if lack.program:
        sentence = f"After all hosts have booted at once, {missing.words}."
        missing.diagnosis = diagnose_missing_program(down, lack.program, sentence)
        missing.is_certain = lack.is_abandoned
        missing.only_lacks_start = True  # no reset waits for it
        if missing.diagnosis.topic is None:
            missing.refused_host = printable(refused_host(down, inside), 253)
        return missing
    missing.diagnosis = diagnose_boot(down, lack.words)
    missing.is_certain = lack.is_abandoned or has_failed_to_start(down) or missing.lacks_folder
    has_given_up = missing.diagnosis.topic == Topic.START_LIMIT  # after a boot, only a container's cause
    missing.only_lacks_start = missing.diagnosis.topic == Topic.NOT_ENABLED or has_given_up
    if missing.diagnosis.topic is None:  # a known cause would stop the unit outside the seal, too
        missing.refused_host = printable(refused_host(down, inside), 253)
    return missing
