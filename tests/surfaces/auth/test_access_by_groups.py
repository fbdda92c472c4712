"""`policy.access` in split mode: the chat takes requests, and the approvals service believes only its own settings."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

import httpx
import pytest

from interlock.agent.access.visibility.restricted_text import restrict_text
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput
from interlock.core.evidence.provenance import CallRecord, SourceRead
from interlock.core.identity import Principal
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.identity.oidc import Claims
from interlock.core.policy.active_policy import load_active_policy
from interlock.core.policy.restricted_text import RestrictedText
from interlock.core.settings import Settings
from tests.fakes.changing import ARGS
from tests.support.split_services import ASKED, CHANGES, Split, open_split

ACCESS = {
    "ask": ["staff"],
    "request": ["dev", "sre"],
    "approve": ["sre", "user:oidc:boss"],
    "operate": ["platform"],
}
WIDER = {**ACCESS, "request": ["dev", "sre", "staff"], "approve": ["dev", "sre"]}


@pytest.fixture(scope="module")
def split(serve: Callable[..., Any], tmp_path_factory: pytest.TempPathFactory) -> Iterator[Split]:
    with open_split(serve, tmp_path_factory.mktemp("approvals"), WIDER, ACCESS) as services:
        yield services


@pytest.mark.parametrize("approver", [("bo", "sre"), ("boss",)])
def test_one_group_requests_another_approves_and_the_change_is_made(
    split: Split, approver: tuple[str, ...]
) -> None:
    change = split.request(split.bearer("ana", "dev"))
    assert split.approve(change, split.bearer(*approver)).json()["state"] == "APPROVED"
    assert split.approvals.execute_approved_change(change["id"]).state == "SUCCEEDED"
    assert split.kube.annotations("shop", "web")["note"] == "after"


def test_a_group_requests_and_reads_changes_only_in_its_namespaces(serve, tmp_path):
    access = ACCESS | {"namespaces": {"sellers": ["shop"], "bankers": ["vault"]}}
    with open_split(serve, tmp_path, access, access) as split:
        seller = split.bearer("sam", "sellers")
        banker = split.bearer("bea", "bankers")
        change = split.request(seller)
        assert split.desk.get(f"{CHANGES}/{change['id']}", headers=seller).is_success
        assert not split.desk.get(f"{CHANGES}/{change['id']}", headers=banker).is_success
        assert split.approve(change, split.bearer("bo", "sre")).json()["state"] == "APPROVED"
        assert split.approvals.execute_approved_change(change["id"]).state == "SUCCEEDED"
        with split.chat.client(headers=banker) as client:
            assert "access.namespaces" in client.post(CHANGES, json=ASKED).text
        old_reason = RestrictedText(
            "zircon", "oidc:bo", ({"tool": "kubernetes_get"},), is_for_all_askers=True
        )
        change = split.chat.runtime.approvals.change_client.request_change(
            Principal("oidc:bo", groups=("sre",)), "annotate", ARGS, reason=old_reason
        )
        assert "The reason is hidden" in split.desk.get(f"{CHANGES}/{change.id}", headers=seller).text


def test_the_lists_of_the_chat_side_make_no_approver_and_no_requester(split: Split) -> None:
    change = split.request(split.bearer("ana", "dev"))
    assert "access.approve" in split.approve(change, split.bearer("cy", "dev")).text
    assert split.request(split.bearer("dee", "staff"))["state"] == "DENIED"


def test_neither_a_row_nor_the_name_of_a_group_makes_an_approver(split: Split) -> None:
    change = split.request(split.bearer("ana", "dev"))
    forged = Claims("cy", ("sre",), 0, None, "", {"iat": int(time.time()) + 3600})
    LastSignIns(split.chat.runtime.store, SystemClock()).record_signin(forged)
    assert split.approve(change, split.bearer("cy", "staff")).status_code == 403
    assert split.approve(change, split.bearer("cy", "staff", "user:oidc:boss")).status_code == 403


def test_nobody_approves_their_own_request_under_another_id_either(split: Split) -> None:
    change = split.request(split.bearer("eve", "sre", email="eve@corp.example"))
    for name in ("eve", "eve-at-the-other-client"):
        assert (
            "own-request" in split.approve(change, split.bearer(name, "sre", email="Eve@corp.example")).text
        )


def test_a_requester_who_left_the_group_has_no_change_made(split: Split) -> None:
    change = split.request(split.bearer("fay", "dev"))
    split.desk.get(CHANGES, headers=split.bearer("fay", "staff"))
    assert "may no longer request" in split.approve(change, split.bearer("bo", "sre")).text


def test_a_session_of_the_chat_is_none_at_the_approvals_even_with_one_key_file(split: Split) -> None:
    with split.chat.client() as client:
        query = dict(parse_qsl(urlsplit(client.get("/login").headers["location"]).query))
        client.get(
            "/login/callback", params={"state": query["state"], "code": split.provider.authorize(query)}
        )
        assert client.get(CHANGES).status_code == 200
        cookie = f"interlock_session={client.cookies['interlock_session']}"
    assert split.desk.get(CHANGES, headers={"cookie": cookie}).status_code == 401


def test_who_is_in_no_group_reads_nothing_halts_nothing_and_sees_no_audit(split: Split) -> None:
    change, stranger = split.request(split.bearer("ana", "dev")), split.bearer("gus")
    assert split.desk.post("/api/v1/halt", json={"reason": "x"}, headers=stranger).status_code == 403
    client: httpx.Client
    with split.chat.client() as client:
        assert "access.ask" in client.get(f"{CHANGES}/{change['id']}", headers=stranger).text
        assert client.get("/audit", headers=split.bearer("bo", "sre")).status_code == 403
        assert client.get("/audit", headers=split.bearer("hal", "platform")).status_code == 200


def test_each_side_records_the_lists_that_it_runs_under(split: Split) -> None:
    records = split.chat.runtime.audit.of_kind("policy.access", after=0)
    approvers = {each.body["side"]: each.body["approve"]["groups"] for each in records}
    assert approvers == {"chat": ["dev", "sre"], "approvals": ["sre"]}
    assert "oidc:boss" not in str(records)


def test_access_takes_no_rights_past_a_bundle(tmp_path: Path) -> None:
    Settings(
        {"policy": {"bundle": str(tmp_path), "access": {"operate": ["platform"]}}}
    ).validate_all_sections()
    with pytest.raises(BadInput, match="operate alone"):
        Settings(
            {"policy": {"bundle": str(tmp_path), "access": {"approve": ["sre"]}}}
        ).validate_all_sections()


def test_entra_needs_the_id_that_is_the_same_in_every_application(split: Split) -> None:
    oidc = {"issuer": "https://login.microsoftonline.com/t/v2.0", "audience": "a"}
    raw: Any = {"identity": {"oidc": oidc}, "policy": {"access": ACCESS}}
    with pytest.raises(BadInput, match="another sub"):
        load_active_policy(Settings(raw), split.chat.runtime.store, split.chat.runtime.audit, SystemClock())


@pytest.mark.parametrize(("source", "is_shown"), [("cluster:toy", True), ("logs:private", False)])
def test_the_approvals_side_shows_only_a_reason_that_every_asker_may_read(
    split: Split, source, is_shown
) -> None:
    runtime = split.chat.runtime
    asker = Principal("oidc:ana", groups=("dev",))
    calls = [CallRecord("kubernetes_get", reads=(SourceRead(source, "shop"),))]
    reason = restrict_text(runtime, "the ledger moved", asker, calls)
    change = runtime.approvals.change_client.request_change(
        asker, ASKED["action"], ASKED["args"], reason=reason
    )
    document = split.desk.get(f"{CHANGES}/{change.id}", headers=split.bearer("bo", "sre")).json()
    assert ("the ledger moved" in str(document)) == is_shown
    assert ("reason_hidden" not in document) == is_shown
    assert "ledger" not in repr(reason)
