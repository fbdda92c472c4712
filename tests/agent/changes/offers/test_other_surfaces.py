"""One press on the page, one key on a terminal and one call over MCP make the request."""

from __future__ import annotations

import json
import os
import pty
import select
import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import anyio
import httpx
import pytest
from mcp import Client

from evals.prove.alerting import until
from interlock.approvals.contract.model import Target, UndoRequest, WriteIntent
from interlock.approvals.gate.store import ChangeStore, serialize_write_intent
from interlock.core.clock import SystemClock
from interlock.core.formats.canonical_json import Digest
from tests.support.browser.served import serving
from tests.support.database.migrated import migrated
from tests.support.demo_runtime import DEMO, ROLLBACK, WHY
from tests.support.offer_forms import read_offer_form

SOLO = {"approvals": {"enabled": True, "solo": True}}


@pytest.fixture(scope="module")
def page(tmp_path_factory: pytest.TempPathFactory) -> Iterator[httpx.Client]:
    home = tmp_path_factory.mktemp("page")
    migrated(home / "state")
    with (
        serving(home, SOLO, replay=DEMO) as (url, _),
        httpx.Client(base_url=url, timeout=60, trust_env=False) as client,
    ):
        yield client


def test_the_button_of_the_page_leads_to_the_change_and_another_site_cannot_press_it(
    page: httpx.Client,
) -> None:
    page.post("/api/v1/ask", json={"question": WHY, "conversation": "cv_page"})
    text = page.get("/conversations/cv_page").text
    assert f"Request: {ROLLBACK}" in text
    action = text.partition('class="offers"')[0].rpartition('action="')[2].partition('"')[0]
    assert (
        page.post(action, data=read_offer_form(text), headers={"origin": "https://other.example"}).status_code
        == 403
    )
    digest = read_offer_form(text)["offer"].removeprefix("0-")
    for value in ("0", "0-0123456789abcdef", f"7-{digest}", f"-1-{digest}", f"²-{digest}", ""):
        assert page.post(action, data={"offer": value}).status_code == 404
    assert page.get("/api/v1/changes").json()["changes"] == []
    there = page.post(action, data=read_offer_form(text)).headers["location"]
    change = page.get(f"/api/v1{there}").json()
    assert (change["state"], change["action"], change["conversation"]) == (
        "PROPOSED",
        "rollout-undo",
        "cv_page",
    )


@pytest.mark.system
def test_an_incidents_page_requests_the_fix_and_the_page_of_a_failed_change_its_undo(tmp_path: Path) -> None:
    migrated(tmp_path / "state")
    with (
        serving(tmp_path, SOLO, replay=DEMO) as (url, runtime),
        httpx.Client(base_url=url, timeout=60, trust_env=False) as page,
    ):
        labels = {"alertname": "Errors", "namespace": "checkout", "severity": "critical"}
        page.post("/api/v1/alerts", json={"alerts": [{"labels": labels}]}).raise_for_status()
        (incident,) = page.get("/api/v1/incidents").json()["incidents"]
        text = until(lambda: ROLLBACK in (shown := page.get(f"/incidents/{incident['id']}").text) and shown)
        action = text.partition('class="offers"')[0].rpartition('action="')[2].partition('"')[0]
        there = page.post(action, data=read_offer_form(text, 1)).headers["location"]
        assert "Request the undo" not in page.get(there).text
        args = page.get(f"/api/v1{there}").json()["args"] | {"limits": {"memory": "1Gi"}}
        inverse = UndoRequest("set-resources", args)
        intent = WriteIntent(
            Target("replay", "deployments.apps", "", ""), Digest("0"), "patch", "1", {}, inverse
        )
        outcome = {
            "changed": True,
            "verified": False,
            "evidence": "",
            "inverse": {"action": inverse.action, "args": args},
        }
        with ChangeStore(runtime.store, runtime.audit, SystemClock()).open_transaction(
            there.rpartition("/")[2]
        ) as transaction:
            transaction.apply_transition("approve", actor="test")
            transaction.apply_transition("claim", actor="test")
            transaction.apply_transition(
                "fail", actor="test", outcome=outcome, intent=serialize_write_intent(intent)
            )
        assert "Request the undo" in page.get(there).text
        undo = page.post(f"{there}/undo").headers["location"]
        undo_args = page.get(f"/api/v1{undo}").json()["args"]
        assert undo_args.pop("bound_to")
        assert undo_args == args
        assert page.post(f"{there}/undo").headers["location"] == undo
        with runtime.approvals.change_store.open_transaction(undo.rpartition("/")[2]) as transaction:
            transaction.apply_transition("approve", actor="test")
            transaction.apply_transition("stale", actor="test")
        assert "Request again" in page.get(undo).text
        repetition = page.post(f"{undo}/again").headers["location"]
        assert page.get(f"/api/v1{repetition}").json()["state"] == "PROPOSED"
        assert page.post(f"{undo}/again").headers["location"] == repetition


def test_an_offer_is_the_arguments_of_one_call_over_mcp(page: httpx.Client) -> None:
    async def requested() -> Any:
        async with Client(f"{page.base_url}/mcp") as client:
            answer = await client.call_tool("ask", {"question": "scale ledger-api to 3"})
            call = (
                answer.content[0]
                .text.partition("Scale ledger-api to 3: request_change ")[2]
                .partition("\n")[0]
            )
            assert answer.structured_content["offers"][0]["action"] == "scale"
            return (await client.call_tool("request_change", json.loads(call))).structured_content

    assert anyio.run(requested)["state"] == "PROPOSED"


@pytest.mark.system
@pytest.mark.parametrize(("key", "requests"), [(b"1", True), (b"\n", False)])
def test_one_key_on_a_terminal_requests_and_any_other_does_not(
    tmp_path: Path, key: bytes, requests: bool
) -> None:
    (tmp_path / "interlock.yaml").write_text(json.dumps(SOLO))
    program = str(Path(sys.executable).with_name("interlock"))
    words = [
        program,
        "ask",
        "--replay=demo",
        f"--config={tmp_path / 'interlock.yaml'}",
        "scale ledger-api to 3",
    ]
    environment = {"HOME": str(tmp_path), "INTERLOCK_STATE_DIR": str(migrated(tmp_path / "state"))}
    terminal, child = pty.openpty()
    opens = [(os.POSIX_SPAWN_OPEN, number, os.ttyname(child), os.O_RDWR, 0) for number in range(3)]
    pid = os.posix_spawnp("setsid", ["setsid", "--ctty", *words], environment, file_actions=opens)
    output = b""
    while b"requests nothing" not in output:
        assert select.select([terminal], [], [], 120)[0], output
        output += os.read(terminal, 4096)
    os.close(child)
    os.write(terminal, key)
    with suppress(OSError):  # Linux ends a terminal's output with an error
        while piece := os.read(terminal, 4096):
            output += piece
    os.close(terminal)
    assert os.waitpid(pid, 0)[1] == 0
    assert b"[1] Scale ledger-api to 3" in output
    assert b"1. scale Deployment ledger-api" in output
    assert (b"PROPOSED" in output) is requests
