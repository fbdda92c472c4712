"""Who asks decides what is seen: readers, the policy, namespaces, and who may see an answer that rests on lines."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from interlock.agent.access.visibility.audience import can_all_see_call_results, can_see_answer
from interlock.agent.runtime import Runtime
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.http.service_reader import MAX_RESPONSE_BYTES
from interlock.core.identity import Principal
from interlock.core.policy.unredacted_search import INITIAL_REDACTION_SETTINGS
from tests.fakes.elastic_server import Elastic
from tests.fakes.http_service import Reply, Request
from tests.fakes.loki_server import Loki
from tests.support.stored_answers import build_stored_answer
from tests.tools.sources.logs.conftest import ANA, STORE_FILTERS, Open, minutes_ago, nanoseconds

Serve = Callable[[Any], str]
SRE = Principal("local:ben", groups=("sre",))
POLICY = """\
@id("people-read") permit(principal is Interlock::Person, action == Interlock::Action::"read", resource);
@id("people-send") permit(principal is Interlock::Person, action == Interlock::Action::"send", resource);
@id("kept-store") forbid(principal, action == Interlock::Action::"read", resource == Interlock::LogIndex::"payroll");
"""
BY_NAMESPACE = """\
@id("kept-space") forbid(principal, action == Interlock::Action::"read", resource)
when { context.namespace == "hr" } unless { principal in Interlock::Group::"sre" };
"""


@pytest.fixture
def url(serve: Serve) -> str:
    """A Loki with lines of three origins."""
    loki = Loki()
    for minute, labels in enumerate(({"namespace": "shop"}, {"namespace": "hr"}, {})):
        said = labels.get("namespace", "node")
        loki.push(nanoseconds(minutes_ago(9 - minute)), f"from {said}", job="x", **labels)
    return serve(loki)


def bundle(folder: Path, rules: str) -> dict[str, str]:
    folder.mkdir()
    (folder / "policy.yaml").write_text(
        'version: 1\nname: test\nsecond_signature: "off"\ngroups: {sre: ["local:ben"]}\n'
    )
    (folder / "main.cedar").write_text(rules)
    return {"bundle": str(folder)}


def search(runtime: Runtime, principal: Principal, **args: Any) -> Any:
    return runtime.calls(principal, "").call_tool("log_search", args)


def test_a_store_answers_its_readers_alone(url: str, product: Open) -> None:
    runtime = product(
        {"all": {"kind": "loki", "url": url}, "ops": {"kind": "loki", "url": url, "readers": ["sre"]}}
    )
    assert {place.system.partition("/")[0] for place in search(runtime, ANA).locators} == {"logs:all"}
    assert "ops:" in search(runtime, SRE, source="ops").text
    with pytest.raises(PolicyDenied, match="you may not read the log store ops"):
        search(runtime, ANA, source="ops")


def test_the_policy_decides_on_each_store(url: str, product: Open, tmp_path: Path) -> None:
    sources = {"payroll": {"kind": "loki", "url": url}, "shop": {"kind": "loki", "url": url}}
    runtime = product(sources, policy=bundle(tmp_path / "policy", POLICY))
    assert "payroll:" not in search(runtime, ANA).text
    with pytest.raises(PolicyDenied):
        search(runtime, ANA, source="payroll")


def test_lines_of_a_namespace_that_is_kept_are_withheld(url: str, product: Open, tmp_path: Path) -> None:
    runtime = product(
        {"all": {"kind": "loki", "url": url}}, policy=bundle(tmp_path / "policy", POLICY + BY_NAMESPACE)
    )
    found = search(runtime, ANA)
    assert found.text.endswith("from shop") and "\n" not in found.text
    assert "other lines may match, but the policy keeps their namespaces from you" in found.limits
    assert "from hr" in search(runtime, SRE).text
    with pytest.raises(PolicyDenied):
        search(runtime, ANA, namespace="hr")


def test_an_answer_is_shown_to_who_could_have_read_its_lines(url: str, product: Open, tmp_path: Path) -> None:
    sources = {"all": {"kind": "loki", "url": url}, "ops": {"kind": "loki", "url": url, "readers": ["sre"]}}
    runtime = product(sources, policy=bundle(tmp_path / "policy", POLICY + BY_NAMESPACE))

    def shown(**args: Any):
        places = [place.model_dump(mode="json") for place in search(runtime, SRE, **args).locators]
        return build_stored_answer({"evidence": [{"tool": "log_search", "args": args, "locators": places}]})

    assert can_see_answer(runtime, ANA, shown(source="all", namespace="shop"))
    assert not can_see_answer(runtime, ANA, shown(source="all"))
    assert not can_see_answer(runtime, ANA, shown(source="ops", namespace="shop"))
    assert can_see_answer(runtime, SRE, shown())


def test_what_a_program_writes_about_itself_does_not_open_its_namespace(
    serve: Serve, product: Open, tmp_path: Path
) -> None:
    """Fluent Bit merges the fields of a program's JSON beside its own `kubernetes.namespace_name`."""
    elastic = Elastic()
    elastic.add(
        "logs-x", minutes_ago(5).isoformat(), "salaries", namespace="shop", kubernetes__namespace_name="hr"
    )
    rules = bundle(tmp_path / "policy", POLICY + BY_NAMESPACE)
    runtime = product({"es": {"kind": "elasticsearch", "url": serve(elastic)}}, policy=rules)
    assert "salaries" in search(runtime, SRE).text
    assert "salaries" not in search(runtime, ANA).text


def test_a_question_for_too_much_keeps_nobody_else_from_the_store(serve: Serve, product: Open) -> None:
    """A store that does not answer is left alone for a while; one that answers too much is there."""
    loki = Loki()
    loki.push(nanoseconds(minutes_ago(1)), "hello", namespace="shop")

    def answer(request: Request) -> Reply:
        return (
            Reply(200, bytes(MAX_RESPONSE_BYTES + 1))
            if "everything" in request.query.get("query", "")
            else loki(request)
        )

    runtime = product({"all": {"kind": "loki", "url": serve(answer)}})
    with pytest.raises(BadInput, match="the answer is larger than"):
        search(runtime, SRE, text="everything")
    assert "hello" in search(runtime, ANA).text


ACCESS = {"ask": ["sre"], "namespaces": {"dev": ["shop"]}}
ENGINEER = Principal("oidc:bo", groups=("dev",))


@pytest.mark.parametrize("args", [{"text": "zircon"}, {"text": "zircon", "namespace": "shop"}, {}])
def test_hidden_lines_change_nothing_in_a_search(serve: Serve, product: Open, args: dict[str, str]) -> None:
    loki = Loki()
    loki.push(nanoseconds(minutes_ago(5)), "paid", job="x", namespace="shop")
    runtime = product({"all": {"kind": "loki", "url": serve(loki)}}, policy={"access": ACCESS})
    before = search(runtime, ENGINEER, **args)
    loki.push(nanoseconds(minutes_ago(9)), "zircon", job="x", namespace="hr")
    after = search(runtime, ENGINEER, **args)
    assert (after.text, after.limits, after.data) == (before.text, before.limits, before.data)


@pytest.mark.parametrize("kind", ["loki", "files"])
def test_only_the_unknown_levels_of_readable_lines_are_named(serve, product, tmp_path, kind):
    loki, at, rows = Loki(), minutes_ago(5), []
    for namespace, level in (("shop", "ERREUR"), ("shop", "info"), ("hr", "GEHEIM")):
        origin = {"namespace_name": namespace}
        rows.append(json.dumps({"time": at.isoformat(), "kubernetes": origin, "level": level, "msg": "full"}))
        loki.push(nanoseconds(at) + len(rows) * 10**9, rows[-1], job="x", namespace=namespace)
    (tmp_path / "app.log").write_text("\n".join(rows))
    location = {"url": serve(loki)} if kind == "loki" else {"paths": [str(tmp_path / "app.log")]}
    runtime = product({"all": {"kind": kind, **location}}, policy={"access": ACCESS})
    evidence = search(runtime, ENGINEER, level="error")
    assert "ERREUR" in evidence.text and "most lines" not in evidence.text
    assert "GEHEIM" not in str((evidence.text, evidence.limits, evidence.data))


def test_a_groups_namespace_takes_no_line_from_full_readers(url: str, product: Open) -> None:
    runtime = product({"all": {"kind": "loki", "url": url}}, policy={"access": ACCESS})
    for text, is_shared in (("from node", False), ("from shop", True)):
        evidence = search(runtime, SRE, text=text)
        assert evidence.text.endswith(text)
        assert can_all_see_call_results(runtime, [ENGINEER], evidence.list_call_records()) == is_shared
        assert (text in search(runtime, ENGINEER).text) == is_shared


@pytest.mark.parametrize("own_text", ["paid", "floodword"])
@pytest.mark.parametrize("redaction", [{}, STORE_FILTERS, INITIAL_REDACTION_SETTINGS])
def test_the_scan_limit_confirms_no_hidden_word(
    serve: Serve, product: Open, redaction: dict[str, Any], own_text: str
) -> None:
    start = nanoseconds(minutes_ago(9))
    results = []
    for hidden_text in ("floodword", "otherword"):
        loki = Loki()
        for index in range(2200):
            loki.push(start + index * 10**6, hidden_text, job="x", namespace="hr")
        loki.push(start + 1100 * 10**6 + 1000, own_text, job="x", namespace="shop")
        sources = {"all": {"kind": "loki", "url": serve(loki), "scan_lines": 1000}}
        runtime = product(sources, policy={"access": ACCESS}, redaction=redaction)
        evidence = search(runtime, ENGINEER, text="floodword")
        results.append((evidence.text, evidence.limits))
    assert results[0] == results[1]
    assert search(runtime, ENGINEER, text=own_text, namespace="shop").text.endswith(own_text)


def test_an_unknown_origin_is_claimed_only_of_readable_lines(url: str, product: Open) -> None:
    runtime = product({"all": {"kind": "loki", "url": url}}, policy={"access": ACCESS})
    assert "no line that you may read" in search(runtime, ENGINEER, service="sealer").limits[0]


def test_a_group_of_two_namespaces_gets_the_lines_of_both_in_order(url: str, product: Open) -> None:
    access = ACCESS | {"namespaces": {"dev": ["shop", "hr"]}}
    runtime = product({"all": {"kind": "loki", "url": url}}, policy={"access": access})
    own_lines = search(runtime, Principal("oidc:bo", groups=("dev",))).data["text"].splitlines()
    all_lines = search(runtime, SRE).data["text"].splitlines()
    assert own_lines == [line for line in all_lines if "node" not in line]
    assert len(own_lines) == 2


def test_without_settings_a_text_is_found_and_a_store_filter_names_its_grant(url: str, product: Open) -> None:
    runtime = product({"all": {"kind": "loki", "url": url}}, redaction={})
    assert search(runtime, ANA, text="from shop").text.endswith("from shop")
    with pytest.raises(PolicyDenied) as refusal:
        search(runtime, ANA, query='{namespace="shop"} | json | user="a"')
    assert 'redaction.unredacted_search, as {"logs:all": [GROUP]}' in refusal.value.hint
