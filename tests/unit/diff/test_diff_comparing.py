# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a diff makes of the sights of a base and of a change."""

from __future__ import annotations

import re
from unittest import mock
from xml.etree import ElementTree

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent.host_contents import paths_in, words_in
from ansible_collections.foundation.testbed.plugins.module_utils.agent.page_answers import (
    CLOSED,
    Server,
    links_in,
    own_paths,
)
from ansible_collections.foundation.testbed.plugins.module_utils.services import PeerGroup
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff import findings, words
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.blame import Blame
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.cells import JOBS, cells_for
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.comparing import compare
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.deploying import is_much_longer
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.difference import Difference, Grade
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.findings import after_boot
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.records import Booted
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.result import DiffResult
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.sight import (
    MISSING_PATH,
    FileSight,
    HostSight,
    JobSight,
    ServerSight,
    Sight,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.origins import Origin
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.boots import Boot, Missing
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.deployed_units import FailedUnit
from hypothesis import given, settings
from hypothesis import strategies as st

JOB = JobSight(checksum="1", is_of_site=True)


def pages(answers, linked=(), **host):
    answers = {MISSING_PATH: [404], **answers}
    own = {
        path: [one if isinstance(one, tuple) else (one, "") for one in all_] for path, all_ in answers.items()
    }
    server = ServerSight(place="web1", port=80, answers=own, linked=list(linked))
    return Sight(hosts={"web1": HostSight(**host)}, open_ports={"web1": [80]}, servers=[server])


def site(open_ports=None, **hosts):
    return Sight(hosts={name: HostSight(**host) for name, host in hosts.items()}, open_ports=open_ports or {})


def grades(base, now):
    return {one.key: one.grade for one in compare(base if isinstance(base, list) else [base], now)}


@pytest.mark.parametrize(
    ("before", "after", "grade"),
    [
        ([200], [502], Grade.PROBLEM),
        ([403], [502], Grade.PROBLEM),
        ([404], [0], Grade.PROBLEM),
        ([200], [404], Grade.PROBLEM),
        ([200], [401], Grade.PROBLEM),
        ([403], [200], Grade.PROBLEM),
        ([200, 200], [200, 502], Grade.PROBLEM),
        ([200], [(301, "http://web1/a")], Grade.PROBLEM),
        ([CLOSED], [200], Grade.PROBLEM),
        ([(302, "/login?next=/a")], [200], Grade.PROBLEM),
        ([404], [200], Grade.SHOWN),
        ([502], [200], Grade.SHOWN),
        ([200], [(301, "https://web1/a")], Grade.SHOWN),
        ([(302, "/old")], [(302, "/new")], Grade.SHOWN),
        ([(302, "/login?token=1")], [(302, "/login?token=2")], None),
        ([200, 502], [502], None),
        ([200], [429], None),
        ([502], [503], None),
    ],
)
def test_a_path_fails_only_if_it_has_become_worse_or_open(before, after, grade):
    assert list(grades(pages({"/a": before}), pages({"/a": after})).values()) == [grade] * bool(grade)


@pytest.mark.parametrize(("start_page", "key"), [(502, "path / 502"), (200, f"path {MISSING_PATH} 502")])
def test_unknown_paths_are_no_further_problem_if_a_known_one_fails_in_the_same_way(start_page, key):
    now = pages({"/": [start_page], MISSING_PATH: [502]})
    assert grades(pages({"/": [200]}), now) == {key: Grade.PROBLEM}


def test_what_any_sight_of_the_base_has_answered_is_noise():
    assert not grades([pages({"/a": [200]}), pages({"/a": [404]})], pages({"/a": [404]}))


@pytest.mark.parametrize(("is_still_linked", "keys"), [(False, []), (True, ["path /app.1f.js 404"])])
def test_a_path_that_only_the_old_pages_link_to_may_vanish(is_still_linked, keys):
    now = pages({"/app.1f.js": [404]}, linked=["/app.1f.js" if is_still_linked else "/app.2e.js"])
    assert list(grades(pages({"/app.1f.js": [200]}, linked=["/app.1f.js"]), now)) == keys


@pytest.mark.parametrize(("linked", "grade"), [(["/about"], Grade.SHOWN), ([], Grade.PROBLEM)])
def test_a_page_may_go_with_its_link_unless_all_links_are_gone(linked, grade):
    base = pages({"/cart": [200]}, linked=["/cart"])
    assert grades(base, pages({"/cart": [404]}, linked=linked)) == {"path /cart 404": grade}


@pytest.mark.parametrize(("was_linked", "status"), [(False, 404), (False, 500), (True, 404), (True, 500)])
def test_a_link_that_fails_counts_only_if_it_is_new(was_linked, status):
    base = pages({}, linked=["/a.js"] * was_linked)
    assert bool(grades(base, pages({"/a.js": [status]}, linked=["/a.js"]))) != was_linked


def test_a_loop_of_two_redirects_is_a_problem():
    base = pages({"/a": [(301, "/a/")], "/a/": [200]})
    assert Grade.PROBLEM in grades(base, pages({"/a": [(301, "/a/")], "/a/": [(301, "/a")]})).values()


def test_no_acceptance_covers_a_whole_server():
    (problem,) = compare([pages({"/a": [403], "/b": [403]})], pages({"/a": [200], "/b": [200]}))
    assert problem.is_covered_by(problem.key)
    admin = problem.model_copy(update={"name": "/admin"})
    assert not (admin.is_covered_by(problem.key) or admin.is_covered_by("path / 200"))


def test_only_the_links_of_the_markup_count():
    page = '<script src="/a.js">g.src=u+"m.js"</script><img :src="item.url"><a href="/b?x=1&amp;y=2">'
    assert links_in(page) == ["/a.js", "/b?x=1&y=2"]


def test_a_new_path_fails_unless_its_folder_has_failed_in_the_base():
    base = pages({"/api/": [502]})
    assert grades(base, pages({"/api/": [502], "/api/new": [502], "/chat": [502]})) == {
        "path /chat 502": Grade.PROBLEM
    }


def test_paths_that_fail_alike_are_one_problem_whose_key_covers_them():
    (problem,) = compare([pages({"/a/1": [200], "/a/2": [200]})], pages({"/a/1": [404], "/a/2": [404]}))
    assert problem.key == "path /a/ 404"
    assert problem.model_copy(update={"name": "/a/1"}).is_covered_by(problem.key)
    assert not problem.model_copy(update={"name": "/b"}).is_covered_by(problem.key)
    assert not problem.model_copy(update={"state": "502"}).is_covered_by(problem.key)


@pytest.mark.parametrize(
    ("listened", "was_open", "is_open", "expected"),
    [
        (True, True, False, {"port 6379 closed": Grade.PROBLEM}),
        (True, False, True, {"port 6379 open": Grade.PROBLEM}),
        (False, False, True, {"port 6379 new": Grade.SHOWN}),
        (True, False, False, {}),
    ],
)
def test_a_port_fails_if_it_closes_or_if_a_filtered_one_opens(listened, was_open, is_open, expected):
    base = site({"db": [6379] * was_open}, db={"listening": {6379: ""} if listened else {}})
    assert grades(base, site({"db": [6379] * is_open}, db={"listening": {6379: ""}})) == expected


def test_a_unit_and_its_port_may_move_to_a_peer():
    active = {"services": ["db.service"], "listening": {5432: "db.service"}}
    assert not grades(
        site({"a": [5432], "b": []}, a=active, b={}), site({"a": [], "b": [5432]}, a={}, b=active)
    )


def test_a_port_does_not_move_to_a_new_host_or_to_one_of_another_kind():
    web = {"packages": {"nginx": "1"}}
    base = site({"web": [443], "mon": []}, web=web, mon={})
    now = site({"web": [], "mon": [443], "new": [443]}, web=web, mon={}, new=web)
    assert grades(base, now)["port 443 closed"] == Grade.PROBLEM


def test_a_host_that_is_gone_loses_nothing_and_a_stopped_unit_explains_its_port():
    own = {"services": ["db.service"], "listening": {5432: "db.service"}}
    base = site({"a": [5432], "b": [5432]}, a=own, b=own)
    assert not grades(base, site({"a": [5432]}, a=own))
    assert grades(base, site({"a": [5432], "b": []}, a=own, b={})) == {"unit db stopped": Grade.PROBLEM}


@pytest.mark.parametrize(
    ("in_base", "obstacle", "grade"),
    [(False, "", Grade.PROBLEM), (True, "", Grade.OF_BASE), (False, "the seal", Grade.NOT_CHECKED)],
)
def test_a_failed_unit_counts_if_it_is_new_and_the_sites_own(in_base, obstacle, grade):
    base, now = site(a={}), site(a={})
    now.failed_units = [FailedUnit(host="a", unit="worker.service", obstacle=obstacle)]
    base.failed_units = now.failed_units * in_base
    assert grades(base, now) == {"unit worker failed": grade}


def test_a_lost_login_and_a_lost_job_are_problems():
    base = site(a={"logins": {"deploy": True, "ops": False}, "jobs": {"backup": JOB}})
    lost = grades(base, site(a={"logins": {"deploy": False, "ops": False}}))
    assert lost == {"login deploy refused": Grade.PROBLEM, "job backup gone": Grade.PROBLEM}
    for name, grade in {"backup.timer": Grade.SHOWN, "cleanup": Grade.PROBLEM}.items():
        now = site(a={"logins": {"deploy": True}, "jobs": {name: JOB}})
        assert grades(base, now)["job backup gone"] == grade


def test_after_a_boot_a_missing_unit_explains_a_closed_port_but_no_open_one():
    base = site({"a": [80]}, a={"listening": {80: "", 6379: ""}})
    missing = Missing(part="web/nginx", kind="server down", words="nginx does not run")
    booted = Booted(boot=Boot(missing=[missing]), sight=site({"a": [6379]}, a={}))
    assert [one.key for one in after_boot([base], Boot(), booted)] == ["boot web/nginx", "port 6379 open"]
    assert after_boot([base], booted.boot, booted)[0].grade == Grade.OF_BASE


def test_after_a_boot_a_unit_that_the_base_lacks_too_explains_nothing():
    boot = Boot(missing=[Missing(part="a/sync", kind="server down", words="", refused_host="example.com")])
    booted = Booted(boot=boot, sight=site({"a": []}, a={}))
    assert "port 80 closed" in [one.key for one in after_boot([site({"a": [80]}, a={})], boot, booted)]


statuses = st.lists(st.sampled_from([0, 200, 301, 403, 404, 502]), min_size=1, max_size=2)
sights = st.builds(
    pages,
    st.dictionaries(st.sampled_from(["/", "/a", "/a/b"]), statuses),
    st.lists(st.sampled_from(["/a", "/a/b"])),
    services=st.lists(st.sampled_from(["a.service", "b.service"]), unique=True),
    logins=st.dictionaries(st.just("deploy"), st.booleans()),
)


@settings(max_examples=100, derandomize=True)
@given(st.lists(sights, min_size=1, max_size=3))
def test_no_sight_of_the_base_is_a_problem(base):
    assert not any(Grade.PROBLEM in grades(base, sight).values() for sight in base)


def test_the_task_whose_file_has_gained_or_lost_the_clue_is_blamed():
    def host(checksum, ports):
        files = {"/etc/nftables.conf": ports, "/etc/nginx.conf": ["8081"], "/etc/motd": []}
        return {"files": {name: FileSight(checksum=checksum, words=own) for name, own in files.items()}}

    base, now = site(a=host("old", ["8081"])), site(a=host("new", []))
    origins = [
        Origin(host="a", verb="wrote", name=name, place=f"{name[5:]}:1") for name in now.hosts["a"].files
    ]
    problem = Difference(grade=Grade.PROBLEM, subject="port", title="", hosts=["a"], clues=["8081"])
    assert Blame([base], origins, now, origins, [], ()).explain(problem).where == [
        "nftables.conf:1 wrote /etc/nftables.conf"
    ]


def test_a_changed_balancer_is_crashed_and_its_backends_are_paused():
    def lb(checksum, jobs):
        files = {"/etc/haproxy/haproxy.cfg": FileSight(checksum=checksum, words=["10.0.0.3"])}
        return {"services": ["haproxy.service"], "files": files, "jobs": jobs}

    groups = [
        PeerGroup("lb/haproxy", "haproxy.service", ["lb"]),
        PeerGroup("web/nginx", "nginx.service", ["web1", "web2"]),
        PeerGroup("db/mysql", "mysql.service", ["db1", "db2"]),
    ]
    addresses = {"web1": "10.0.0.3", "db1": "10.0.0.5"}
    before = site(lb=lb("old", {}))
    assert cells_for(before, before, groups, addresses) == []
    assert cells_for(before, site(lb=lb("new", {"backup": JOB})), groups, addresses) == [
        "lb/haproxy crashed",
        "web/nginx paused",
        JOBS,
    ]


def test_paths_and_words_come_from_settings_but_not_from_comments():
    text = 'location /ws/ { # see\nProxyPass "/api" http://10.0.0.3:8000/v1\n'
    text += "# location /old\nlocation ~ ^/img/(.*) web1;"
    assert paths_in(text) == ["/ws/", "/api", "/img/"]
    routes = "<Location /admin>\nlocation ~ ^/(api|internal)/ {\nPathPrefix(`/v2`)"
    assert paths_in(routes) == ["/admin", "/v2", "/api/", "/internal/"]
    assert words_in(text, ["web1", "web"]) == ["web1", "10.0.0.3", "8000"]


@settings(max_examples=100, derandomize=True)
@given(
    st.lists(
        st.one_of(st.text(), st.sampled_from(["//other/a", "http://shop:81/a", "https://shop/a", "http://["]))
    )
)
def test_only_plain_paths_of_the_same_server_are_followed(targets):
    paths = list(own_paths(Server("10.0.0.1", 80, False, "shop"), "/b/", [*targets, "c.js?x=1", "d?x=1"]))
    assert paths[-1] == "/b/c.js"
    assert all(path.startswith("/") and path.isascii() and " " not in path and path != "/a" for path in paths)


def result_with(*differences, accepted=None):
    result = DiffResult(version="1", run="a", system="site", base="main", accepted=accepted or {})
    result.add(differences)
    return result


@pytest.mark.parametrize(
    ("grade", "verdict"),
    [
        (Grade.PROBLEM, "fail"),
        (Grade.UNDECIDED, "unknown"),
        (Grade.NOT_CHECKED, "pass"),
        (Grade.OF_BASE, "pass"),
    ],
)
def test_the_gravest_difference_decides(grade, verdict):
    assert result_with(Difference(grade=grade, subject="port", title="a")).verdict == verdict


@pytest.mark.parametrize(
    ("may_be_meant", "key", "verdict"),
    [(True, "port 80 closed", "pass"), (True, "port 80 open", "fail"), (False, "port 80 closed", "fail")],
)
def test_only_its_own_line_accepts_a_problem(may_be_meant, key, verdict):
    problem = Difference(
        grade=Grade.PROBLEM, subject="port", name="80", state="closed", title="a", may_be_meant=may_be_meant
    )
    assert result_with(problem, accepted={key: "meant"}).verdict == verdict


def test_a_later_stage_adds_a_problem_that_was_only_shown_before():
    shown = Difference(grade=Grade.SHOWN, subject="path", name="/a", state="404", title="a")
    problem = shown.model_copy(update={"grade": Grade.PROBLEM})
    result = result_with(shown)
    assert (result.add([problem]), result.add([problem])) == ([problem], [])


def test_without_a_difference_the_answer_is_one_line():
    result = result_with(Difference(grade=Grade.OF_BASE, subject="boot", title="redis does not run"))
    assert (list(words.first_rows(result)), list(words.other_rows(result))) == ([], [])


def test_a_secret_with_the_name_of_a_host_in_it_is_hidden():
    secret = "postgres://app:Hunter2Secret99@db1.example.org/app"
    said = []
    own = findings.Findings(
        result_with(), ["db1.example.org", "db2.example.org"], said.append, lambda: [secret]
    )
    own.add([Difference(grade=Grade.PROBLEM, subject="deployment", title=f"Create {secret}")])
    assert said and "Hunter2" not in said[0]


def test_a_hosts_text_stays_text():
    hostile = "<script>[a](b) | `<b>`\x1b"
    result = result_with(
        Difference(grade=Grade.PROBLEM, subject="path", name=hostile, title=hostile, log=hostile)
    )
    assert not re.search(r"(?<!\\)(<script|\[a)", words.markdown(result))
    assert ElementTree.fromstring(words.junit_xml(result))[0].get("failures") == "2"


@pytest.mark.parametrize(("base_s", "is_own"), [(0, True), (10, True), (20, False), (30, False)])
def test_an_outage_is_the_bases_only_if_that_is_nearly_as_long(base_s, is_own):
    run, of_base = (mock.Mock(**{"outcome.site.cost.longest_s": outage_s}) for outage_s in (30, base_s))
    assert is_much_longer(run, of_base) is is_own
