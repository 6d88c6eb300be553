# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Compare a sight of the change with the sights of its base. Pure.

Only what holds in all sights of the base counts, as the rest is noise. A unit or a port may move to a peer,
which is a host with the same packages. So one counts as lost only if fewer of these have it.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence

from ...module_utils.services import short_name
from ..strategy.boots import Boot
from ..twin.deployed_units import FailedUnit
from .difference import Difference, Grade, some
from .pages import certificate_differences, page_differences
from .sight import Sight

OF_ANY_JOB = {"the", "and", "for", "run", "cron", "timer", "line", "hourly", "daily", "weekly", "monthly"}
type Places[Thing] = Callable[[Sight], Mapping[str, Collection[Thing]]]
"""Returns the things that each host or address has in a sight."""


def compare(base: Sequence[Sight], now: Sight) -> list[Difference]:
    """Return all differences, the likeliest causes first."""
    of_units = list(_unit_differences(base, now))
    down = {(host, one.name) for one in of_units if one.grade == Grade.PROBLEM for host in one.hosts}
    differences = [
        *of_units,
        *_port_differences(base, now, down),
        *_login_differences(base, now),
        *_job_differences(base, now),
        *page_differences(base, now),
        *certificate_differences(base, now),
        *_package_differences(base, now),
    ]
    if now.load_problem and not any(sight.load_problem for sight in base):
        is_explained = any(one.grade == Grade.PROBLEM for one in differences)
        title = f"The site does not serve: {now.load_problem.removesuffix('.')}"
        grade = Grade.SHOWN if is_explained else Grade.PROBLEM
        differences.append(
            Difference(grade=grade, subject="site", state="down", title=title, hosts=list(now.hosts))
        )
    return differences


def _lost[Thing](base: Sequence[Sight], now: Sight, places: Places[Thing]) -> dict[Thing, list[str]]:
    """Return what some places always had and now lack, unless it has moved to others."""
    lost: dict[Thing, list[str]] = {}
    present = places(now)
    for place in (place for place in present if base and all(place in places(sight) for sight in base)):
        for thing in places(base[0])[place]:
            if all(thing in places(sight)[place] for sight in base) and thing not in present[place]:
                lost.setdefault(thing, []).append(place)
    return {thing: own for thing, own in lost.items() if _gain(thing, own, base, now, places, min) < 0}


def _gained[Thing](base: Sequence[Sight], now: Sight, places: Places[Thing]) -> dict[Thing, list[str]]:
    """Return what some places never had and now have, unless it has moved from others."""
    gained: dict[Thing, list[str]] = {}
    for place, things in places(now).items():
        for thing in things:
            if base and not any(thing in places(sight).get(place, ()) for sight in base):
                gained.setdefault(thing, []).append(place)
    return {thing: own for thing, own in gained.items() if _gain(thing, own, base, now, places, max) > 0}


def _gain[Thing](
    thing: Thing,
    own: Collection[str],
    base: Sequence[Sight],
    now: Sight,
    places: Places[Thing],
    usual: Callable[[list[int]], int],
) -> int:
    """Return how many more of some places and their peers have a thing than `usual` in the base."""
    packages = {name: set(host.packages) for name, host in base[0].hosts.items() if name in now.hosts}
    peers = {*own, *(name for name in packages if packages[name] in map(packages.get, own))}
    counts = [sum(thing in places(sight).get(place, ()) for place in peers) for sight in (now, *base)]
    return counts[0] - usual(counts[1:])


def _services(sight: Sight) -> dict[str, list[str]]:
    return {name: list(map(short_name, host.services)) for name, host in sight.hosts.items()}


def _unit_differences(base: Sequence[Sight], now: Sight) -> Iterator[Difference]:
    old_failures = {(one.host, one.unit) for sight in base for one in sight.failed_units}
    failed: dict[tuple[str, Grade], list[FailedUnit]] = {}
    for failure in now.failed_units:
        grade = Grade.NOT_CHECKED if failure.obstacle else Grade.PROBLEM
        is_old = (failure.host, failure.unit) in old_failures
        failed.setdefault((short_name(failure.unit), Grade.OF_BASE if is_old else grade), []).append(failure)
    for (name, grade), (first, *others) in failed.items():
        hosts = [failure.host for failure in (first, *others)]
        reason = f", as {first.obstacle}" if grade == Grade.NOT_CHECKED else ""
        yield _of_unit(grade, name, "failed", f"{name} fails on {some(hosts)}{reason}", hosts).model_copy(
            update=first.diagnosis.model_dump(include={"why", "log", "where"})
        )
    for name, hosts in _lost(base, now, _services).items():
        if not any(name == unit for unit, _grade in failed):
            yield _of_unit(Grade.PROBLEM, name, "stopped", f"{name} no longer runs on {some(hosts)}", hosts)
    for name, hosts in _gained(base, now, _services).items():
        yield _of_unit(Grade.SHOWN, name, "new", f"{name} is new on {some(hosts)}", hosts)
    for program in now.missing_programs:
        difference = _of_unit(Grade.PROBLEM, program.name, "missing", program.words, program.hosts)
        yield difference.model_copy(update={"subject": "program", "clues": _clues_of(program.name)})


def _of_unit(grade: Grade, name: str, state: str, title: str, hosts: list[str]) -> Difference:
    return Difference(
        grade=grade,
        subject="unit",
        name=name,
        state=state,
        title=title,
        hosts=hosts,
        clues=_clues_of(name),
        may_be_meant=state != "failed",
    )


def _clues_of(name: str) -> list[str]:
    """Return the words in a name such as `cache/redis-server:6379` that its files may have."""
    parts = name.rpartition("/")[2].split(":")
    return list(dict.fromkeys([*parts, parts[0].partition("-")[0].partition("@")[0]]))


def _port_differences(
    base: Sequence[Sight], now: Sight, down: Collection[tuple[str, str]]
) -> Iterator[Difference]:
    def of_port(grade: Grade, port: int, state: str, words: str, places: list[str]) -> Difference:
        hosts = [place for place in places if place in now.hosts] or list(now.hosts)
        title = f"Port {port} on {some(places)} {words}"
        own = {"name": str(port), "state": state, "title": title, "hosts": hosts, "clues": [str(port)]}
        return Difference.model_validate({"grade": grade, "subject": "port", "may_be_meant": True, **own})

    for port, places in _lost(base, now, lambda sight: sight.open_ports).items():
        owners = {(name, short_name(_owner(base, name, port))) for name in places if name in now.hosts}
        if not (owners and owners <= set(down)):  # else it only repeats that its unit is down
            yield of_port(Grade.PROBLEM, port, "closed", "was reachable, and no longer is", places)
    for port, places in _gained(base, now, lambda sight: sight.open_ports).items():
        if kept_shut := [name for name in places if _has_listened(base, name, port)]:
            yield of_port(
                Grade.PROBLEM, port, "open", "was kept from other hosts, and is now reachable", kept_shut
            )
        else:
            yield of_port(Grade.SHOWN, port, "new", "is now reachable", places)


def _owner(base: Sequence[Sight], host: str, port: int) -> str:
    return next(filter(None, (one.hosts[host].listening.get(port) for one in base if host in one.hosts)), "")


def _has_listened(base: Sequence[Sight], host: str, port: int) -> bool:
    return any(host in sight.hosts and port in sight.hosts[host].listening for sight in base)


def _logins(sight: Sight) -> dict[str, list[str]]:
    return {
        name: [user for user, works in host.logins.items() if works] for name, host in sight.hosts.items()
    }


def _login_differences(base: Sequence[Sight], now: Sight) -> Iterator[Difference]:
    for user, hosts in _lost(base, now, _logins).items():
        yield Difference(
            grade=Grade.PROBLEM,
            subject="login",
            name=user,
            state="refused",
            title=f"{user} can no longer log in to {some(hosts)}",
            hosts=hosts,
            clues=["ssh", "22", user],
            may_be_meant=True,
        )
    unseen = [
        name for name, users in _logins(now).items() if not users and _has_other_ssh_files(base, now, name)
    ]
    if unseen := [name for name in unseen if not any(_logins(sight).get(name) for sight in base)]:
        title = f"logins to {some(unseen)}, whose sshd refuses the twin's key in the base too"
        yield Difference(grade=Grade.NOT_CHECKED, subject="login", title=title)


def _has_other_ssh_files(base: Sequence[Sight], now: Sight, host: str) -> bool:
    return any("ssh" in name for name in changed_files(base, now, host))


def changed_files(base: Sequence[Sight], now: Sight, host: str) -> list[str]:
    """Return the files of a host that are new, or whose content the base has never had."""
    earlier = [sight.hosts[host].files for sight in base if host in sight.hosts]
    return [
        name
        for name, file in now.hosts[host].files.items()
        if not any(name in files and files[name].checksum == file.checksum for files in earlier)
    ]


def changed_packages(base: Sequence[Sight], now: Sight, host: str) -> dict[str, str]:
    """Return what has become of each package that differs on a host, in a few words."""
    if not base or host not in base[0].hosts:
        return {}
    before = base[0].hosts[host].packages
    after = now.hosts[host].packages
    changes = {name: "is removed" for name in before if name not in after}
    for name, version in after.items():
        if before.get(name) != version:
            changes[name] = f"{before[name]} → {version}" if name in before else "is new"
    return changes


def _package_differences(base: Sequence[Sight], now: Sight) -> Iterator[Difference]:
    changes = {name: words for host in now.hosts for name, words in changed_packages(base, now, host).items()}
    if changes:
        title = some(map(" ".join, changes.items()), "package")
        yield Difference(grade=Grade.SHOWN, subject="package", title=title)


def _jobs(sight: Sight) -> dict[str, list[str]]:
    return {
        name: [job for job, one in host.jobs.items() if one.is_of_site] for name, host in sight.hosts.items()
    }


def _telling_words(job: str) -> set[str]:
    """Return the words by which a job is still known after its command or its scheduler has changed."""
    title = job.split(": ", 1)[-1]  # without its table
    return set(re.findall(r"[a-z]{3,}", title.lower())) - OF_ANY_JOB


def _job_differences(base: Sequence[Sight], now: Sight) -> Iterator[Difference]:
    new = _gained(base, now, _jobs)
    for name, hosts in _lost(base, now, _jobs).items():
        alike = (others for other, others in new.items() if _telling_words(other) & _telling_words(name))
        may_be_renamed = any(set(hosts) <= set(others) for others in alike)
        yield Difference(
            grade=Grade.SHOWN if may_be_renamed else Grade.PROBLEM,
            subject="job",
            name=name,
            state="gone",
            title=f"The job {name} is gone from {some(hosts)}",
            hosts=hosts,
            clues=[name, "cron"],
            may_be_meant=True,
        )
    for name, hosts in new.items():
        yield Difference(grade=Grade.SHOWN, subject="job", name=name, title=f"{name} is new on {some(hosts)}")


def boot_differences(base: Boot, now: Boot, hosts: Iterable[str]) -> Iterator[Difference]:
    """Yield what a boot of all hosts has not brought back."""
    old_parts = {missing.part for missing in base.missing}
    for missing in now.missing:
        difference = Difference(
            grade=Grade.OF_BASE if missing.part in old_parts else Grade.PROBLEM,
            subject="boot",
            name=missing.part,
            title=f"After a reboot, {missing.words.removesuffix('.')}",
            hosts=list(hosts),
            clues=_clues_of(missing.part),
            may_be_meant=True,
        )
        if missing.refused_host:
            difference.grade = Grade.NOT_CHECKED
            difference.title = missing.seal_words
        if missing.diagnosis:
            own = missing.diagnosis.model_dump(include={"why", "log", "where"})
            difference = difference.model_copy(update=own)
        yield difference
