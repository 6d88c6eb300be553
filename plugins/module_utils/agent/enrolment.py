# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The marker of a host that belongs to a testbed. Hosts without it refuse all faults."""

from __future__ import annotations

import json
from pathlib import Path

from ..paths import ENROLMENT
from ..record_format import UnknownFormat, require_known_format

IS_ATTACHED = (
    "this host is attached, so the testbed never deploys, resets or erases here; `testbed down` detaches it"
)


class NotEnrolled(Exception):
    """This host does not belong to the testbed that made the request."""


class UnknownEnrolment(NotEnrolled):
    """This host's enrolment has a format that this release must not replace."""


def enrolled_in(marker: Path = ENROLMENT) -> str:
    """Return the id of the testbed that this host belongs to; raises NotEnrolled if there is none."""
    try:
        enrolment = json.loads(marker.read_text(encoding="utf-8"))
        require_known_format(enrolment, marker)
        return str(enrolment["testbed_id"])
    except UnknownFormat as error:
        raise UnknownEnrolment(str(error)) from None
    except FileNotFoundError:
        raise NotEnrolled(
            f"this host is not enrolled in any testbed: {marker} does not exist; the role "
            "foundation.testbed.node enrols it"
        ) from None
    except (OSError, ValueError, KeyError, TypeError) as error:
        raise NotEnrolled(f"this host's enrolment cannot be read: {marker}: {error}") from None


def attached_with(marker: Path = ENROLMENT) -> str:
    """Return the checksum of the terms on which this host was attached; empty if it is not attached."""
    try:
        return str(json.loads(marker.read_text(encoding="utf-8")).get("attached", ""))
    except (FileNotFoundError, ValueError, AttributeError):  # `require` refuses such a host
        return ""


def require_own_host() -> None:
    """Raise NotEnrolled on an attached host, whose services and data are not the testbed's."""
    if attached_with():
        raise NotEnrolled(IS_ATTACHED)


def require(testbed_id: str, marker: Path = ENROLMENT) -> None:
    """Raise NotEnrolled unless this host belongs to `testbed_id`."""
    present = enrolled_in(marker)
    if present != testbed_id:
        raise NotEnrolled(f"this host is enrolled in the testbed {present!r}, not in {testbed_id!r}")
