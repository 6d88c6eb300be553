# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Sample the answers of a twin's web servers, to give each proposed load its `contains` and its `rate`."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Annotated, Any, NamedTuple

from pydantic import BaseModel, Field, ValidationError

from ...module_utils.agent.page_samples import MAX_BYTES, SAMPLES
from ..engine.hosts import Host
from ..inputs.known_secrets import known_secrets
from ..inputs.secrets import HIDDEN
from .load_proposal import Entrance, Probe
from .shared_text import shared_text

MAX_OTHERS = 24
Body = Annotated[str, Field(max_length=MAX_BYTES)]


class _Samples(BaseModel):
    pages: Annotated[list[Body | None], Field(max_length=SAMPLES)]
    of_others: Annotated[list[Body | None], Field(max_length=MAX_OTHERS)]
    error_page: Body
    fastest_s: Annotated[float, Field(ge=0, allow_inf_nan=False)]


class SampledPage(NamedTuple):
    """What the healthy answers to a request have shown."""

    contains: str = ""
    """A text that all of them share, on each host of a tier."""
    answer_s: float = 0.0


def sample_page(
    observer: Host, request: Mapping[str, Any], probes: Mapping[Entrance, Probe], host_names: Collection[str]
) -> SampledPage:
    """Send a request several times, and once to each host of a tier."""
    others = []
    for entrance, probe in probes.items():
        if probe.protocol == "http" and len(entrance.addresses) > 1:
            others += [(entrance, [address, entrance.port, probe.tls]) for address in entrance.addresses]
    others = others[:MAX_OTHERS]
    answer = observer.ask("sample_pages", {"request": request, "others": [place for _tier, place in others]})
    try:
        samples = _Samples.model_validate(answer)
    except ValidationError:
        return SampledPage()  # the proposal then says that it has no text
    tiers: dict[Entrance, list[str]] = {}
    for (tier, _place), page in zip(others, samples.of_others, strict=False):
        if page is not None:
            tiers.setdefault(tier, []).append(page)
    secrets = known_secrets()
    # The text is written into system.yml. A phrase with a hidden word is not on the page.
    pages = [secrets.hide_in_quote(page).replace(HIDDEN, "\0") for page in samples.pages if page is not None]
    contains = shared_text(pages, list(tiers.values()), samples.error_page, host_names)
    return SampledPage(contains, samples.fastest_s)
