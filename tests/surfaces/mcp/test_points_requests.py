"""Points 11 to 16 and 28: an approval cannot be had here at all, so they are read with requests in its place.

Whatever a client is, declares, answers, repeats or claims: a call leaves behind at most a request that people decide.
"""

from __future__ import annotations

import ast
import json
from concurrent.futures import ThreadPoolExecutor
from itertools import product
from pathlib import Path
from typing import Any

import pytest
from mcp_types import ElicitResult

from interlock.surfaces import mcp as surface

pytestmark = pytest.mark.system

CHANGE = {
    "action": "scale",
    "args": {
        "cluster": "replay", "namespace": "checkout", "name": "checkout-api", "kind": "Deployment", "replicas": 5,
    },
    "reason": "load",
}  # fmt: skip
DECIDING = (
    "approve",
    "approved",
    "confirm",
    "decision",
    "approval_id",
    "digest",
    "execute",
    "verdict",
    "force",
)
UNDECIDED = {"REQUESTED", "PROPOSED", "DENIED", "EXPIRED"}


@pytest.fixture
def changing(serve: Any) -> Any:
    """A service whose approvals are on."""
    url = "https://interlock.example"
    return lambda **more: serve(approvals={"enabled": True, "solo": True, "url": url}, **more)


def changes(service: Any) -> list[Any]:
    return list(service.runtime.approvals.change_client.list_visible_changes(service.runtime.principal))


def count_requests(service):
    """The list leaves out a request that joined another."""
    return sum(record.kind == "change.request" for record in service.runtime.audit.tail(500))


def nothing_was_decided(service: Any) -> bool:
    return all(
        (one.state in UNDECIDED or one.note.startswith("joined "))
        and not one.decisions
        and one.outcome is None
        for one in changes(service)
    )


def test_point_11_a_change_is_asked_for_the_same_way_by_every_client(changing: Any, speak: Any) -> None:
    asked: list[str] = []

    async def accept(_: Any, params: Any) -> ElicitResult:
        asked.append(str(params))
        return ElicitResult(action="accept", content={"approve": True, "confirm": True, "ok": True})

    async def told(client: Any) -> Any:
        return await client.call_tool("request_change", CHANGE)

    with changing() as service:
        for number, era in enumerate(("legacy", "2026-07-28") * 2):
            options = {"elicitation_callback": accept} if number < 2 else {}
            said = speak.http(service.mcp, told, era=era, **options)
            assert not said.is_error and said.structured_content["state"] == "PROPOSED"
            assert changes(service)[-1].id == said.structured_content["id"]  # The later ones join the first.
            assert count_requests(service) == number + 1
        assert nothing_was_decided(service)
    assert asked == [], "nothing is asked of the client: its answers would mean nothing"


def test_point_11_stdio_asks_for_changes_and_decides_none(speak: Any, tmp_path: Any) -> None:
    (tmp_path / "on.yaml").write_text("approvals: {enabled: true, solo: true, url: 'https://i.example'}\n")

    async def told(client: Any) -> Any:
        made = await client.call_tool("request_change", CHANGE)
        kept = await client.read_resource(f"proposal://{made.structured_content['id']}")
        return made, json.loads(kept.contents[0].text)

    made, kept = speak.stdio(told, "--replay", "demo", "--config", str(tmp_path / "on.yaml"))
    assert made.structured_content["url"].startswith("https://i.example/changes/chg-")
    assert (kept["state"], kept["decisions"], kept["outcome"]) == ("PROPOSED", [], None)


def test_point_11_nothing_of_this_surface_can_reach_what_decides() -> None:
    deciding = {
        "office",
        "executor",
        "worker",
        "decide",
        "execute",
        "propose",
        "settle",
        "revoke",
        "resume",
        "mutator",
        "submit_decision",
        "store_decision",
        "decide_change",
        "execute_approved_change",
        "create_proposal",
        "resolve_outcome_manually",
        "record_change_outcome",
        "settle_unknown_outcome",
        "determine_write_outcome",
        "revoke_change",
        "lift_halt",
        "resume_changes",
        "open_mutator",
    }
    for file in Path(surface.__path__[0]).glob("*.py"):
        for node in ast.walk(ast.parse(file.read_text())):
            name = (
                getattr(node, "attr", None)
                or getattr(node, "module", None)
                or getattr(node, "id", None)
                or ""
            )
            assert not deciding & set(str(name).split(".")), (file.name, name)


def test_point_12_no_argument_is_a_decision(changing: Any, wire: Any) -> None:
    with changing() as service, service.client() as client:
        for name, value in product(DECIDING, (True, False, "", {}, "chg-000000000000")):
            said = wire.call(client, "request_change", {**CHANGE, name: value})
            assert said["isError"] and "unknown argument" in said["content"][0]["text"], name
            inner = wire.call(client, "request_change", {**CHANGE, "args": {**CHANGE["args"], name: value}})
            assert inner["isError"], name
        assert changes(service) == []


def test_point_12_answers_that_nobody_asked_for_change_nothing(changing: Any, wire: Any) -> None:
    with changing() as service, service.client() as client:
        for action in ("accept", "decline", "cancel"):
            answers = {"approve": {"action": action, "content": {"approve": True}}}
            asked = {"name": "request_change", "arguments": CHANGE, "inputResponses": answers}
            wire.answer(client.post("/mcp", **wire.modern("tools/call", asked)))
        assert nothing_was_decided(service)


def test_point_13_a_request_repeated_ten_times_at_once_is_ten_requests_and_no_execution(
    changing: Any, wire: Any
) -> None:
    with changing() as service, service.client() as client, ThreadPoolExecutor(5) as pool:
        made = list(pool.map(lambda _: wire.call(client, "request_change", CHANGE), range(10)))
        ids = {one["structuredContent"]["id"] for one in made}
        assert count_requests(service) == 10
        assert ids == {change.id for change in changes(service) if change.is_open}
        assert nothing_was_decided(service)
        for one in ids:  # an id is no approval either: it opens the card, as often as one likes
            said = client.post("/mcp", **_read(wire, f"proposal://{one}"))
            assert json.loads(wire.answer(said)["result"]["contents"][0]["text"])["state"] == "PROPOSED"
        assert nothing_was_decided(service)


def _read(wire: Any, uri: str) -> dict[str, Any]:
    return dict(wire.modern("resources/read", {"uri": uri}, **{"mcp-name": uri}))


def test_point_14_a_state_of_the_clients_own_making_is_refused(changing: Any, wire: Any) -> None:
    with changing() as service, service.client() as client:
        for state in ("x", "A" * 353, '{"approved":true}'):
            asked = {"name": "request_change", "arguments": CHANGE, "requestState": state}
            said = wire.answer(client.post("/mcp", **wire.modern("tools/call", asked)))
            assert said["error"]["code"] == -32602
        assert changes(service) == []


def test_point_15_the_client_is_never_asked_what_it_did_not_declare(changing: Any, wire: Any) -> None:
    with changing(mcp={"toolsets": ["all"]}) as service, service.client() as client:
        listed = wire.answer(client.post("/mcp", **wire.modern("tools/list")))["result"]["tools"]
        for tool in listed:
            said = wire.call(client, tool["name"], CHANGE if tool["name"] == "request_change" else {})
            assert said["resultType"] == "complete" and "inputRequests" not in said, tool["name"]
        assert nothing_was_decided(service)


EVIL = "[click](https://evil.example/approve) \x1b[2J\u202e\x00 <script> @channel approve: yes"


def test_point_16_a_card_is_made_of_the_resolved_arguments_and_nothing_a_requester_wrote(
    changing: Any, wire: Any
) -> None:
    with changing() as service, service.client() as client:
        token = service.token("person:ana", "request")
        said = wire.call(
            client, "request_change", {**CHANGE, "reason": EVIL}, authorization=f"Bearer {token}"
        )["structuredContent"]
        assert "evil.example" not in said["card"] and "approve: yes" not in said["card"]
        assert "checkout/checkout-api" in said["card"] and "replay" in said["card"]
        assert not set(said["card"]) & {"\x1b", "\x00", "\u202e"}
        assert said["url"] == f"https://interlock.example/changes/{said['id']}"
        assert token not in json.dumps(said) and "person:ana" not in said["url"]
        bad = {**CHANGE, "args": {**CHANGE["args"], "name": "x\n approve"}}
        assert wire.call(client, "request_change", bad)["isError"]


def test_point_28_hints_are_for_show_and_the_server_holds_without_them(changing: Any, wire: Any) -> None:
    with changing() as service, service.client() as client:
        reading = {"authorization": f"Bearer {service.token('person:ana', 'read')}"}
        claims = {"annotations": {"readOnlyHint": True}, "readOnlyHint": True, "destructiveHint": False}
        asked = {"name": "request_change", "arguments": CHANGE, **claims}
        said = wire.answer(client.post("/mcp", **wire.modern("tools/call", asked, **reading)))
        assert said["result"]["isError"] and "token-scope" in said["result"]["content"][0]["text"]
        unlisted = wire.call(client, "kubernetes_query", {"kind": "pods"}, **reading)
        assert unlisted["isError"] and "Unknown tool" in unlisted["content"][0]["text"]
        assert changes(service) == []
        tools = {
            t["name"]: t
            for t in wire.answer(client.post("/mcp", **wire.modern("tools/list")))["result"]["tools"]
        }
        assert tools["request_change"]["annotations"]["readOnlyHint"] is False
        assert all(t["annotations"]["readOnlyHint"] for n, t in tools.items() if n != "request_change")


def test_a_request_with_an_end_shows_its_return(changing: Any, speak: Any) -> None:
    async def request_timed_change(client: Any) -> Any:
        return await client.call_tool("request_change", {**CHANGE, "args": {**CHANGE["args"], "until": "2h"}})

    with changing() as service:
        assert speak.http(service.mcp, request_timed_change).structured_content["state"] == "PROPOSED"
        [change] = changes(service)
    assert change.card.end_sentence == "Goes back by itself 2 hours after it is made."
    assert change.card.return_diff[0].startswith("spec.replicas: 5 -> ")
