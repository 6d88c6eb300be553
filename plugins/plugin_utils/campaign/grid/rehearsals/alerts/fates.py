# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What has become of an alert that a fault has caused: whom it has reached, or where it got stuck. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import IntEnum, auto
from typing import NamedTuple

from .....report.words import took
from .....twin.monitoring.alertmanager import Destination, Route
from .....twin.monitoring.prometheus import SCRAPE_S, Rule
from .....twin.monitoring.reach import Reach
from .....twin.stand_in_server.settings import MAIL

STEADY_S = SCRAPE_S + 1
"""An alert has not been a blip once it has outlasted a further scrape."""
LONGEST_WINDOW_S = 60.0
"""A cell waits for rules that look back so far."""
ADD_HOST = "twin.stand_ins.notifications"


class File(NamedTuple):
    """A file of the monitoring, or a folder with its slash."""

    host: str
    path: str


type Line = tuple[str, str]
"""A host, and a channel to which it sends."""


class Message(NamedTuple):
    """What a stand-in has got from a host, at a Unix time. The `channel` is its own name, or `mail`."""

    at_s: float
    caller: str
    channel: str

    @property
    def line(self) -> Line:
        """Who has sent it where."""
        return self.caller, self.channel


@dataclass(frozen=True)
class Held:
    """An alert on one route of an Alertmanager with this `configuration`."""

    configuration: File
    route: Route
    joins_group: bool = False
    """Whether its group has been reported already, so that it waits for `group_interval`."""
    inhibitors: Mapping[str, float] = field(default_factory=dict)
    """The alerts that inhibit it, each with the seconds that it really needs to fire."""
    failing: Collection[str] = ()
    """The integrations of that Alertmanager that have failed since the fault began."""
    log: str = ""
    """Its last line on such a failure of this route."""


@dataclass(frozen=True)
class Firing:
    """A rule that has fired since a Unix time, for series that did not before the fault."""

    key: str
    rule: Rule
    since_s: float
    scrapes_s: tuple[float, float]
    """The shortest and the longest real interval of the scrapes that may be behind it."""
    configuration: File
    """That of its Prometheus."""
    alertmanagers: Sequence[Destination]
    held: Sequence[Held] = ()


class Moment(NamedTuple):
    """The Unix times of a fault and of one look, and the `messages` in between."""

    began_s: float
    settled_s: float
    """From when any failover was over."""
    now_s: float
    messages: Sequence[Message]


class Notice(NamedTuple):
    """Someone would be told. The time of an `alert` of Prometheus is computed, and is the longest."""

    after_s: float
    channel: str
    alert: str = ""
    key: str = ""
    """That of its rule, unless the rule looks back, and so stays true for a while after the fault."""

    @property
    def words(self) -> str:
        """It in a cell."""
        if self.alert:
            return f"{self.channel} within {took(self.after_s)} ({self.alert}, computed)"
        return f"{self.channel} after {took(self.after_s)}"


class Step(IntEnum):
    """The steps of an alert on its way to a person."""

    RULE = auto()
    SENDING = auto()
    ROUTE = auto()
    DELIVERY = auto()
    TIME = auto()


class Miss(NamedTuple):
    """A step has failed for certain. `cause` is a clause, and the `files` are behind it."""

    step: Step
    title: str
    cause: str
    files: Sequence[File] = ()
    log: str = ""
    refuser: Destination | None = None
    """The server in the twin that has not taken it."""


class Doubt(NamedTuple):
    """Why the twin cannot tell whether someone would be told, in a clause."""

    reason: str


type Fate = Notice | Miss | Doubt


def fates_of(firing: Firing, moment: Moment, reach: Reach, within_s: float | None) -> Iterator[Fate]:
    """Yield the fate of an alert on each of its ways."""
    rule = firing.rule
    shortest_s, longest_s = firing.scrapes_s
    if rule.lacks_samples(shortest_s):
        cause = f"the window of {rule.name} is too short for one scrape every {took(shortest_s)}"
        file = File(firing.configuration.host, rule.file)
        yield Miss(Step.RULE, f"The alert {rule.name} can never fire", cause, [file, firing.configuration])
    elif rule.lacks_samples(longest_s):
        yield Doubt(
            f"the window of {rule.name} is too short if its job is scraped only every {took(longest_s)}"
        )
    elif not firing.held:
        yield _of_sending(firing, reach)
    else:
        for held in firing.held:
            for fate in _of_route(firing, held, moment, reach):
                if isinstance(fate, Notice) and within_s and fate.after_s > within_s:
                    yield _of_lateness(firing, held, fate, within_s)
                else:
                    yield fate


def _of_sending(firing: Firing, reach: Reach) -> Fate:
    name = firing.rule.name
    files = [firing.configuration]
    if not firing.alertmanagers:
        cause = f"{name} fires, but no Alertmanager is set"
        return Miss(Step.SENDING, "Prometheus sends its alerts nowhere", cause, files)
    if outside := [one for one in firing.alertmanagers if not reach.is_inside(one.host)]:
        return Doubt(f"{name} fires, but its Alertmanager {outside[0].address} is outside the twin")
    cause = f"{name} fires, but does not arrive at an Alertmanager on {firing.alertmanagers[0].address}"
    return Miss(Step.SENDING, "Alerts do not reach Alertmanager", cause, files)


def _wait_s(held: Held) -> float:
    return held.route.interval_s if held.joins_group else held.route.wait_s


def _of_route(firing: Firing, held: Held, moment: Moment, reach: Reach) -> Iterator[Fate]:
    name = firing.rule.name
    title = f"The alert {name} reaches nobody"
    if held.inhibitors:
        first = min(held.inhibitors, key=held.inhibitors.__getitem__)
        if held.inhibitors[first] > firing.rule.waits_s + _wait_s(held):
            yield Doubt(f"{first} inhibits {name}, but would really fire later")
        else:
            yield Miss(Step.ROUTE, title, f"{name} fires, but {first} inhibits it", [held.configuration])
    elif not held.route.destinations:
        cause = f'{name} fires, but its route ends at the receiver "{held.route.receiver}"'
        yield Miss(Step.ROUTE, title, cause, [held.configuration])
    else:
        for destination in held.route.destinations:
            yield _of_delivery(firing, held, destination, moment, reach)


def _of_delivery(firing: Firing, held: Held, destination: Destination, moment: Moment, reach: Reach) -> Fate:
    name = firing.rule.name
    address = destination.address
    is_inside = reach.is_inside(destination.host)
    if not (is_inside or reach.has_stand_in(destination)):
        advice = f"; add it to {ADD_HOST}" if reach.lacking([destination.host]) else ""
        return Doubt(f"{name} goes to {address}, which has no stand-in{advice}")
    has_come = any(
        one.channel == destination.channel and one.at_s >= firing.since_s for one in moment.messages
    )
    if destination.integration not in held.failing:
        if has_come:
            return _if_it_lasts(firing, held, destination.channel, moment)
        if held.route.has_hours:
            return Doubt(f"the route of {name} is muted at some times, perhaps now")
        return Doubt(f"{name} goes to {address}, but no stand-in has got a message")
    # Alertmanager counts its failures by integration, and a stand-in has a certificate of the twin's.
    may_be_the_twin = not is_inside and "certificate" in held.log
    if has_come or not held.log or may_be_the_twin:
        return Doubt(f"{name} goes to {address}, but Alertmanager reports failures to send")
    cause = f"{name} fires, but Alertmanager fails to deliver it to {address}"
    refuser = destination if is_inside else None
    return Miss(
        Step.DELIVERY,
        f"Alerts are not delivered to {address}",
        cause,
        [held.configuration],
        held.log,
        refuser,
    )


def _if_it_lasts(firing: Firing, held: Held, channel: str, moment: Moment) -> Fate:
    """Return the notice of a delivered alert, once it is clear that its condition would outlast its `for`."""
    rule = firing.rule
    # One event keeps a condition true for a whole window. Beyond that, only a lasting state does.
    needed_s = STEADY_S + (rule.window_s if rule.window_s < rule.for_s else 0.0)
    if moment.now_s - max(firing.since_s, moment.settled_s) < needed_s:
        return Doubt(
            f"{rule.name} fires, but the cell is too short to see whether it would for {took(rule.for_s)}"
        )
    # The twin's Prometheus has little history, so a real one may need its whole window to see the change.
    history_s = rule.window_s if rule.window_s < float("inf") else 0.0
    noticed_s = max(firing.since_s - moment.began_s, history_s) + firing.scrapes_s[1]
    return Notice(
        noticed_s + rule.waits_s + _wait_s(held), channel, rule.name, "" if rule.window_s else firing.key
    )


def _of_lateness(firing: Firing, held: Held, notice: Notice, within_s: float) -> Fate:
    rule = firing.rule
    if rule.for_s + _wait_s(held) <= within_s:
        return Doubt(f"{rule.name} may take up to {took(notice.after_s)}, and {took(within_s)} are allowed")
    cause = f"{rule.name} waits {took(rule.for_s + _wait_s(held))}, and {took(within_s)} are allowed"
    files = [File(firing.configuration.host, rule.file), held.configuration]
    return Miss(Step.TIME, f"The alert {rule.name} comes too late", cause, files)


def notices_in(
    moment: Moment, usual: Collection[Line], of_alertmanager: Collection[str], senders: Collection[str]
) -> Iterator[Fate]:
    """Yield what the messages of other monitors show, which run on the `senders`."""
    for message in moment.messages:
        is_of_monitor = message.caller in senders or message.channel == MAIL  # a relay passes mail on
        if is_of_monitor and message.line not in usual and message.channel not in of_alertmanager:
            yield Notice(message.at_s - moment.began_s, message.channel)
        else:
            yield Doubt(
                f"{message.channel} has got a message from {message.caller}, but perhaps for another reason"
            )
