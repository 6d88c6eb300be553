# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Before etcd starts: let a node that was removed join the cluster again, without its old data."""

from __future__ import annotations

import logging
import shutil
import time

from etcd_keeper import gateway
from etcd_keeper.decisions import Listing, Member, OwnMember, Step, before_start, initial_cluster
from etcd_keeper.settings import Settings, keep_initial_cluster, keep_own_member, own_member

LOG = logging.getLogger("etcd-keeper")
LOOK_S = 1.0
LEADER_S = 2.0
PLACE_S = 10.0
"""Seconds to wait while another node is the learner."""
CATCH_UP_S = 10.0
"""Seconds to wait for a member that may be starting too."""
TAKEN = "too many learner"


def join(settings: Settings) -> bool:
    """Prepare the start of etcd; return whether it may start. Raises Refused, OSError."""
    leader, listing = leader_of(settings)
    before, has_data = own_member(settings), settings.data.exists()
    step = before_start(before, has_data, settings.peer_url, listing)
    LOG.info("%s%s", step.value, "" if listing else "; no leader answers")
    if step is Step.WAIT:
        return False
    if listing is None or leader is None or step is Step.START:
        return True
    _await_first_member(settings, listing)
    if step is Step.ADD:
        added, listing = _ask_for_place(leader, settings.peer_url)
        LOG.info("joined as the learner %x", added.id)
        if before is not None and listing.cluster_id != before.cluster_id:
            raise gateway.Refused(f"this is a different cluster: {listing.cluster_id:x}")
    _take(settings, listing, anew=step is not Step.GO_ON)
    return True


def _await_first_member(settings: Settings, listing: Listing) -> None:
    """Wait until the member with the lowest peer URL has caught up, or seems to stay down.

    A new etcd takes the member list, and its own id, from the first peer that answers in that order. One
    that is still replaying its log answers with an old list.
    """
    voters = {member.peer_url for member in listing.members if not member.learner}
    first = min(voters & settings.members.keys(), default=None)
    end = time.monotonic() + CATCH_UP_S
    while first is not None and time.monotonic() < end:
        try:
            gateway.latest_listing(settings.members[first], LEADER_S)
            return
        except gateway.Refused as error:
            LOG.debug("%s has not caught up: %s", first, error)
        time.sleep(0.2)


def _ask_for_place(leader: str, peer_url: str) -> tuple[Member, Listing]:
    """Join as a learner; wait if another node is one, as only one is allowed. Raises Refused."""
    end = time.monotonic() + PLACE_S
    while True:
        try:
            return gateway.add_learner(leader, peer_url)
        except gateway.Refused as error:
            if TAKEN not in str(error) or time.monotonic() > end:
                raise
            LOG.debug("%s", error)
        time.sleep(0.2)


def _take(settings: Settings, listing: Listing, anew: bool) -> None:
    """Make etcd start as the listed member. The order of the steps makes it safe to interrupt."""
    place = next(member for member in listing.members if member.peer_url == settings.peer_url)
    keep_initial_cluster(settings, initial_cluster(listing, settings.names))
    if anew:
        if settings.data.exists():
            LOG.info("removes the data of the removed member: %s", settings.data)
            shutil.rmtree(settings.data)
        keep_own_member(settings, OwnMember(listing.cluster_id, place.id))


def leader_of(settings: Settings) -> tuple[str | None, Listing | None]:
    """Return the leader's client URL and member list, if another node is the leader; else None for both."""
    for url, status in gateway.as_answered(settings.others, LOOK_S):
        if status.leads:
            try:
                return url, gateway.latest_listing(url, LEADER_S)
            except gateway.Refused as error:
                LOG.info("%s is no longer the leader: %s", url, error)
    return None, None
