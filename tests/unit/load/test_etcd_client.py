# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
from __future__ import annotations

import asyncio
import base64
import http.server
import json
import threading
import time
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.load.clients import load_client
from ansible_collections.foundation.testbed.roles.observer.files.client_connection import NoAnswer

FOLDER = Path(__file__).parents[3] / "roles/etcd"
etcd = load_client(FOLDER / "files/client.py")

NOT_PROPOSED = [
    ("etcdserver: no leader", "no-leader"),
    ("raft proposal dropped", "dropped"),
    ("etcdserver: too many requests", "overloaded"),
    ("etcdserver: request is too large", "too-large"),
    ("etcdserver: not capable", "not-capable"),
    ("etcdserver: rpc not supported for learner", "learner"),
]
DOUBTFUL = [
    ("etcdserver: mvcc: database space exceeded", "no-space"),
    ("etcdserver: request timed out", "server-timeout"),
    ("etcdserver: request timed out, possibly due to previous leader failure", "server-timeout"),
    ("etcdserver: request timed out, possibly due to connection lost", "server-timeout"),
    ("etcdserver: leader changed", "leader-changed"),
    ("etcdserver: server stopped", "stopped"),
    ("context deadline exceeded", "server-timeout"),
    ("context canceled", "cancelled"),
    ("etcdserver: corrupt cluster", "server-error"),
    ("something new", "server-error"),
]


def body(message):
    return json.dumps({"error": message, "message": message, "code": 14})


@pytest.mark.parametrize(("message", "word"), NOT_PROPOSED)
@pytest.mark.parametrize("f", ["read", "write", "cas"])
def test_certain_errors_are_failures(f, message, word):
    assert etcd.answer_of(f, [1, 2], 503, body(message), "n1") == ("fail", [1, 2], word, "n1")


@pytest.mark.parametrize(("message", "word"), DOUBTFUL)
def test_doubtful_errors_are_indeterminate_for_writes_only(message, word):
    assert etcd.answer_of("write", 1, 503, body(message), "n1") == ("info", 1, word, "n1")
    assert etcd.answer_of("cas", [1, 2], 503, body(message), "n1").type == "info"
    assert etcd.answer_of("read", None, 503, body(message), "n1") == ("fail", None, word, "n1")


@pytest.mark.parametrize(
    ("word", "write"),
    [
        ("refused", "fail"),
        ("unreachable", "fail"),
        ("timeout", "info"),
        ("connection-lost", "info"),
        ("bad-answer", "info"),
    ],
)
def test_only_what_never_left_has_certainly_no_effect(word, write):
    assert (etcd.classify("write", word), etcd.classify("cas", word)) == (write, write)
    assert etcd.classify("read", word) == "fail"


HEADER = {"header": {"revision": "7"}}


@pytest.mark.parametrize(
    ("f", "value", "answer", "kind", "result", "error"),
    [
        ("read", None, HEADER, "ok", None, None),
        ("read", None, {**HEADER, "kvs": [{"value": base64.b64encode(b"41").decode()}]}, "ok", 41, None),
        ("read", None, {**HEADER, "kvs": [{"value": "?"}]}, "fail", None, "bad-answer"),
        ("write", 5, HEADER, "ok", 5, None),
        ("write", 5, {}, "info", 5, "server-error"),
        ("write", 5, [], "info", 5, "bad-answer"),
        ("cas", [1, 2], {**HEADER, "succeeded": True}, "ok", [1, 2], None),
        ("cas", [1, 2], HEADER, "fail", [1, 2], "mismatch"),
    ],
)
def test_answers(f, value, answer, kind, result, error):
    assert etcd.answer_of(f, value, 200, json.dumps(answer), "n2") == (kind, result, error, "n2")


def test_half_an_answer_is_indeterminate():
    assert etcd.answer_of("write", 5, 200, '{"header"', "n1").type == "info"


def test_requests():
    assert etcd.request_of("read", "k", None, True)[1]["serializable"] is True
    assert etcd.request_of("read", "k", None, False) == ("/v3/kv/range", {"key": "aw=="})
    assert etcd.request_of("write", "k", 12, False) == ("/v3/kv/put", {"key": "aw==", "value": "MTI="})
    path, txn = etcd.request_of("cas", "k", [12, 13], False)
    assert path == "/v3/kv/txn"
    assert txn["compare"] == [{"key": "aw==", "result": "EQUAL", "target": "VALUE", "value": "MTI="}]
    assert etcd.request_of("cas", "k", [None, 13], False)[1]["compare"][0]["version"] == "0"
    with pytest.raises(ValueError, match="given the operation 'append'"):
        etcd.request_of("append", "k", 1, False)


class Member:
    """A fake member that answers like etcd 3.4, or not at all if `revision` is None."""

    def __init__(self, member_id, revision):
        self.member_id, self.revision, self.health, self.asked = member_id, revision, "true", []
        self.others = []
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), self.handler())
        self.server.daemon_threads = True
        self.ending = threading.Event()
        self.address = f"127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, args=(0.01,), daemon=True).start()

    def answer(self, path):
        self.asked.append(path)
        header = {"member_id": self.member_id, "revision": str(self.revision), "raft_term": "3"}
        everyone = [(self.member_id, "http://192.0.2.1:2379"), *self.others]
        return {
            "/version": {"etcdserver": "3.4.23"},
            "/health": {"health": self.health},
            "/v3/maintenance/status": {"header": header, "leader": "9"},
            "/v3/cluster/member/list": {
                "header": header,
                "members": [
                    {"ID": result, **({"clientURLs": [url]} if url else {})} for result, url in everyone
                ],
            },
        }[path]

    def handler(member):
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                data = json.dumps(member.answer(self.path)).encode()
                if member.revision is None:
                    member.ending.wait(5)
                self.send_response(200)
                self.send_header("Content-Length", str(len(data)))
                self.end_headers()
                self.wfile.write(data)

            do_POST = do_GET

            def log_message(self, *_):
                pass

        return Handler

    def close(self):
        self.ending.set()
        self.server.shutdown()
        self.server.server_close()


@pytest.fixture
def cluster(monkeypatch):
    """A function that creates members by revision; the first one leads, is queried, and knows the others."""
    made = []

    def make(*revisions):
        for number, revision in enumerate(revisions):
            made.append(Member(str(9 - number), revision))
        made[0].others = [(member.member_id, f"http://{member.address}") for member in made[1:]]
        return made

    monkeypatch.setattr(etcd, "_PEERS", etcd._Peers())
    monkeypatch.setattr(etcd, "PEER_TIMEOUT_S", 60.0)  # the default is too short for a busy machine
    yield make
    for member in made:
        member.close()


NOTHING = {"healthy": False, "leader": False, "revision": None, "term": None, "lag": None}


def test_a_member_reports_its_health_states_and_version(cluster):
    first, _ = cluster(7, 7)
    answer = {"healthy": True, "leader": True, "revision": 7, "term": 3, "lag": 0, "error": None}
    assert etcd.status(first.address, 60.0) == answer
    assert etcd.version(first.address, 60.0) == "3.4.23"
    first.health = "false"
    assert etcd.status(first.address, 60.0) == {**answer, "healthy": False, "error": "unhealthy"}
    assert first.asked.count("/v3/cluster/member/list") == 1


@pytest.mark.parametrize(
    ("revisions", "lag"),
    [((7,), None), ((7, 40, 12), 33), ((7, 3), 0), ((7, None), None), ((7, None, 9), 2)],
    ids=["alone", "behind the highest", "ahead", "nobody answers", "one answers"],
)
def test_lag_is_behind_the_highest_that_answers(cluster, revisions, lag, monkeypatch):
    if None in revisions:
        monkeypatch.setattr(etcd, "PEER_TIMEOUT_S", 3.0)
    first = cluster(*revisions)[0]
    began = time.monotonic()
    assert etcd.status(first.address, 3600.0)["lag"] == lag
    assert time.monotonic() - began < 60, "members that do not answer have a shorter time-out"


def test_a_short_status_agrees_with_the_full_one_and_asks_no_other_member(cluster):
    first, second = cluster(7, 7)
    short = etcd.short_status(first.address, 60.0)
    assert short == {"healthy": True, "leader": True, "error": None} and second.asked == []
    assert short.items() <= etcd.status(first.address, 60.0).items()
    assert etcd.short_status("127.0.0.1:1") == {"healthy": False, "leader": False, "error": "refused"}


def test_one_request_to_the_member_itself_says_whether_it_leads(cluster):
    first, second = cluster(7, 7)
    assert [etcd.leader_status(each.address, 60.0)["leader"] for each in (first, second)] == [True, False]
    assert first.asked == second.asked == ["/v3/maintenance/status"]
    assert etcd.leader_status("127.0.0.1:1") == {"leader": False, "error": "refused"}


def test_others_are_those_with_a_client_address():
    header = {"member_id": "9"}
    members = [
        {"ID": "9", "clientURLs": ["http://192.0.2.9:2379"]},
        {"ID": "8", "clientURLs": ["http://192.0.2.8:2379", "http://127.0.0.1:2379"]},
        {"ID": "7"},  # this member has never started
    ]
    assert etcd.peers_of({"header": header, "members": members}) == ["192.0.2.8:2379"]


def test_the_states_of_the_description_are_told(cluster):
    (first,) = cluster(7)
    description = yaml.safe_load((FOLDER / "system.yml").read_text(encoding="utf-8"))
    assert set(description["states"]) <= set(etcd.status(first.address, 60.0))


def test_questions_to_nobody(cluster):
    assert etcd.status("127.0.0.1:1") == {**NOTHING, "error": "refused"}
    assert etcd.version("127.0.0.1:1") is None


def test_questions_to_a_member_that_hangs(cluster):
    (first,) = cluster(None)
    assert etcd.status(first.address, 0.5) == {**NOTHING, "error": "timeout"}


def test_failover_moves_on_only_from_the_member_that_did_not_answer():
    client = etcd.Client({"n1": "192.0.2.1", "n2": "192.0.2.2"}, 1.0, {})
    answers = [NoAnswer("connection-lost"), json.dumps(HEADER), json.dumps({**HEADER, "succeeded": False})]
    asked = []

    async def exchange(node, method, path, _body, until_s=None):
        asked.append((node, method, path))
        answer = answers.pop(0)
        if isinstance(answer, Exception):
            raise answer
        return 200, answer

    client.exchange = exchange
    done = [asyncio.run(client.invoke(f, "k", v)) for f, v in (("write", 1), ("write", 2), ("cas", [1, 2]))]
    assert [(d.type, d.error, d.node) for d in done] == [
        ("info", "connection-lost", "n1"),
        ("ok", None, "n2"),
        ("fail", "mismatch", "n2"),
    ]
    assert asked == [
        (node, "POST", f"/v3/kv/{what}") for node, what in (("n1", "put"), ("n2", "put"), ("n2", "txn"))
    ]
    assert client.node == "n2"


def asked(f, value, *answers, **options):
    """Carry out an operation; return the requests and the completion. An answer can be an exception."""
    client, requests, left = (
        etcd.Client({"n1": "192.0.2.1", "n2": "192.0.2.2"}, 1.0, options),
        [],
        list(answers),
    )

    async def exchange(_node, _method, path, body, until_s=None):
        requests.append((path, body))
        answer = left.pop(0)
        if isinstance(answer, Exception):
            raise answer
        return 200, json.dumps(answer)

    client.exchange = exchange
    done = asyncio.run(client.invoke(f, "k", value))
    assert (client.node == "n1") == (done.error in (None, "conflict", "held", "not_held"))
    return requests, tuple(done[:3])


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def test_elements_of_a_set_are_keys_below_its_own():
    assert asked("add", 7, HEADER) == ([("/v3/kv/put", {"key": encoded("k/7")})], ("ok", 7, None))
    answer = {**HEADER, "kvs": [{"key": encoded("k/7")}, {"key": encoded("k/12")}]}
    ((_, body),), done = asked("elements", None, answer)
    assert done == ("ok", [7, 12], None)
    assert (body["key"], body["range_end"]) == (encoded("k/"), encoded("k0"))
    assert asked("elements", None, HEADER)[1] == ("ok", [], None)


def test_the_oldest_message_of_a_queue_is_deleted_if_it_is_still_there():
    assert asked("enqueue", 7, HEADER) == ([("/v3/kv/put", {"key": encoded("k/7")})], ("ok", 7, None))
    first = {**HEADER, "kvs": [{"key": encoded("k/7"), "create_revision": "5"}]}
    ((_, oldest), (path, txn)), done = asked("dequeue", None, first, {**HEADER, "succeeded": True})
    assert (path, done) == ("/v3/kv/txn", ("ok", 7, None))
    assert (oldest["sort_target"], oldest["sort_order"], oldest["limit"]) == ("CREATE", "ASCEND", "1")
    assert (txn["compare"][0]["target"], txn["compare"][0]["create_revision"]) == ("CREATE", "5")
    assert txn["success"] == [{"requestDeleteRange": {"key": encoded("k/7")}}]
    assert asked("dequeue", None, HEADER)[1] == ("ok", None, None)


def test_a_dequeue_is_indeterminate_only_after_it_has_asked_for_the_deletion():
    first = {**HEADER, "kvs": [{"key": encoded("k/7"), "create_revision": "5"}]}
    assert asked("dequeue", None, NoAnswer("timeout"))[1] == ("fail", None, "timeout")
    assert asked("dequeue", None, first, NoAnswer("timeout"))[1] == ("info", None, "timeout")
    assert asked("dequeue", None, first, NoAnswer("refused"))[1] == ("fail", None, "refused")
    assert asked("dequeue", None, first, HEADER)[1] == ("fail", None, "conflict")


def test_a_counter_is_incremented_if_nobody_else_has_changed_it():
    (_, (path, txn)), done = asked("increment", None, HEADER, {**HEADER, "succeeded": True})
    assert (path, done) == ("/v3/kv/txn", ("ok", None, None))
    assert txn["compare"][0]["mod_revision"] == "0"
    assert txn["success"] == [{"requestPut": {"key": encoded("k"), "value": encoded("1")}}]
    held = {**HEADER, "kvs": [{"value": encoded("41"), "mod_revision": "5"}]}
    (_, (_, txn)), done = asked("increment", None, held, HEADER)
    assert (txn["compare"][0]["mod_revision"], done) == ("5", ("fail", None, "conflict"))
    assert txn["success"][0]["requestPut"]["value"] == encoded("42")
    assert asked("count", None, held)[1] == ("ok", 41, None)
    assert asked("count", None, HEADER)[1] == ("ok", 0, None)


def test_a_lock_is_a_key_that_names_its_holder():
    taken = {**HEADER, "succeeded": True}
    ((path, txn),), done = asked("acquire", 7, taken)
    assert (path, done) == ("/v3/kv/txn", ("ok", 7, None))
    assert (txn["compare"][0]["target"], txn["compare"][0]["create_revision"]) == ("CREATE", "0")
    assert txn["success"] == [{"requestPut": {"key": encoded("k"), "value": encoded("7")}}]
    assert asked("acquire", 7, HEADER)[1] == ("fail", 7, "held")
    ((_, txn),), done = asked("release", 7, taken)
    assert done == ("ok", 7, None) and txn["compare"][0]["value"] == encoded("7")
    assert asked("release", 7, HEADER)[1] == ("fail", 7, "not_held")


def test_the_revision_of_a_write_is_a_new_id():
    assert asked("new_id", None, HEADER)[1] == ("ok", 7, None)
    assert asked("new_id", None, {"header": {}})[1] == ("info", None, "bad-answer")


def test_only_reads_of_whole_objects_are_serializable():
    assert asked("elements", None, HEADER, serializable_reads=True)[0][0][1]["serializable"] is True
    assert "serializable" not in asked("add", 7, HEADER, serializable_reads=True)[0][0][1]


@pytest.mark.parametrize(
    ("f", "answer", "expected"),
    [
        ("add", NoAnswer("timeout"), ("info", 7, "timeout")),
        ("add", NoAnswer("refused"), ("fail", 7, "refused")),
        ("add", {"message": "etcdserver: no leader"}, ("fail", 7, "no-leader")),
        ("add", {"message": "etcdserver: request timed out"}, ("info", 7, "server-timeout")),
        ("elements", NoAnswer("timeout"), ("fail", 7, "timeout")),
        ("elements", {**HEADER, "kvs": [{"key": encoded("k")}]}, ("fail", 7, "bad-answer")),
    ],
)
def test_errors_on_objects_are_certain_or_indeterminate(f, answer, expected):
    assert asked(f, 7, answer)[1] == expected
