# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How the API of Coordination answers bad input, and its description."""

from __future__ import annotations

from urllib.parse import quote

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import ROLES_DIR, read_system
from ansible_collections.foundation.testbed.tests.support.effort import examples
from ansible_collections.foundation.testbed.tests.support.json_values import JSON
from ansible_collections.foundation.testbed.tests.support.served_mabeam import COORDINATION, served
from hypothesis import given, settings
from hypothesis import strategies as st
from jsonschema import Draft202012Validator
from mabeam_service import __main__ as service


def test_anything_unknown_is_not_found_and_changes_nothing():
    async def scenario(ask, etcd):
        before = dict(etcd.kvs)
        for method, path, body in (
            ("GET", "/agents/x", None),
            ("DELETE", "/agents/x", None),
            ("GET", "/agents/x/resources", None),
            ("POST", "/agents/x/heartbeat", {"lease": "7"}),
            ("POST", "/agents/x/heartbeat", {"lease": str(2**63)[:19]}),
            ("POST", "/groups", {"agents": ["x"]}),
            ("GET", "/groups/x", None),
            ("GET", "/groups/x?consistency=local", None),
            ("POST", "/groups/x/slots/0/reports", {"token": 1, "done": 1}),
            ("GET", "/consensus/x", None),
            ("POST", "/consensus/x/votes", {"agent": "a", "vote": "approve"}),
            ("GET", "/pools/x", None),
            ("POST", "/allocations", {"pool": "x", "strategy": "priority", "agents": [{"agent": "x"}]}),
            ("GET", "/allocations/x", None),
            ("DELETE", "/allocations/x", None),
            ("PUT", "/allocations/x/usage/a", {"demand": {}}),
        ):
            answer = await ask(method, COORDINATION + path, body)
            assert answer.status == 404, (method, path, answer)
        later = {key: value for key, value in etcd.kvs.items() if not key.endswith("/coordinator")}
        assert later == {key: value for key, value in before.items() if not key.endswith("/coordinator")}

    served(scenario)


WORDS = st.sampled_from(
    ["agents", "members", "id", "pool", "strategy", "capacity", "demand", "vote", "agent"]
)
BODY = st.none() | JSON | st.dictionaries(WORDS, JSON | st.just(["a"]) | st.just("a"), max_size=4)
PART = st.text(min_size=1, max_size=20) | st.integers(0, 2**70).map(str) | st.just("a")
OPERATIONS = [
    (operation.method, operation.path)
    for operation in service.description().operations.values()
    if "/coordination/" in operation.path
]


@settings(max_examples=examples(8, 200))
@given(st.lists(st.tuples(st.sampled_from(OPERATIONS), PART, BODY), max_size=8))
@pytest.mark.slow
def test_no_request_causes_a_server_error(requests):
    """Any request gets an answer as described; one that the service did not expect would be a 500."""

    async def scenario(ask, etcd):
        for (method, path), part, body in requests:
            quoted = quote(part, safe="", errors="surrogatepass")
            for name in ("agent", "group", "slot", "consensus", "pool", "allocation"):
                path = path.replace(f"{{{name}}}", quoted)
            answer = await ask(method, path, body)
            assert answer.status < 500, answer

    served(scenario)


def test_the_description_is_served_and_its_schemas_are_schemas():
    async def scenario(ask, etcd):
        document = (await ask("GET", "/v1/openapi.json")).body
        for schema in document["components"]["schemas"].values():
            Draft202012Validator.check_schema(schema)
        return document

    assert served(scenario) == service.description().document


def test_the_bugs_that_can_be_planted_are_those_that_the_role_knows():
    assert tuple(read_system("mabeam").options["faulty"].words) == service.FAULTY
    specs = (ROLES_DIR / "mabeam/meta/argument_specs.yml").read_text()
    assert f"choices: [{', '.join(service.FAULTY)}]" in specs
