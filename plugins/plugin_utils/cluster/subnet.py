# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The field type of an IPv4 network in `cluster.yml`."""

from __future__ import annotations

from typing import Annotated, Any

import netaddr
from pydantic import BeforeValidator

from ...module_utils.mistake import Mistake
from ...module_utils.values import quoted
from ..inputs.forms import TEXT, allows


@allows("IPv4 network", TEXT)
def _subnet(value: object) -> netaddr.IPNetwork:
    try:
        network = netaddr.IPNetwork(value if isinstance(value, str) else "")
    except netaddr.AddrFormatError, ValueError:
        raise Mistake(given=quoted(value), allowed="an IPv4 network such as 10.77.0.0/24") from None
    if network.version != 4 or network.ip != network.network:
        example = network.cidr if network.version == 4 else "10.77.0.0/24"
        raise Mistake(given=quoted(value), allowed=f"an IPv4 network such as {example}")
    return network


Subnet = Annotated[Any, BeforeValidator(_subnet)]
