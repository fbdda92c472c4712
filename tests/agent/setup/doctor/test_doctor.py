"""`interlock doctor` names everything a question may lack: the index, the embedding model, the sandbox."""

from __future__ import annotations

import json
import socket
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
import yaml

from interlock.core.clock import SystemClock
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.identity.oidc import Claims
from interlock.core.store import open_store
from interlock.index.embedding import model_manifest
from tests.fakes.changing import bundle
from tests.fakes.identity_provider import running_provider

pytestmark = pytest.mark.system


@pytest.fixture
def found(interlock: Callable[..., Any], tmp_path: Path) -> Callable[[], dict[str, dict[str, str]]]:
    """Findings by name, the last of each."""
    (tmp_path / "pages").mkdir()
    (tmp_path / "pages" / "a.md").write_text("# Limpet\nrestart it\n")

    def look() -> dict[str, dict[str, str]]:
        done = interlock("doctor", "--replay", "demo", "--knowledge", "pages", "--json")
        return {row["name"]: row for row in map(json.loads, done.out.splitlines())}

    return look


def test_a_model_that_is_not_set_up_is_named_with_its_remedy(
    found: Callable[[], dict[str, dict[str, str]]],
) -> None:
    said = found()["embedder"]
    assert (said["state"], said["detail"]) == ("warn", "words alone: the local embedding model is not set up")
    assert said["hint"] == "run `interlock index fetch-model` once"


def test_a_damaged_model_fails_and_nothing_else_does(
    found: Callable[[], dict[str, dict[str, str]]], tmp_path: Path
) -> None:
    place = model_manifest.build_model_folder_path(tmp_path / "cache")
    for name in model_manifest.HASHES_BY_FILE:
        (place / name).parent.mkdir(parents=True, exist_ok=True)
        (place / name).write_bytes(b"x")
    said = found()
    assert "is not the published file" in said["embedder"]["detail"]
    assert [name for name, row in said.items() if row["state"] == "fail"] == ["embedder"]


def test_the_index_of_each_source_is_counted(found: Callable[[], dict[str, dict[str, str]]]) -> None:
    assert found()["index"]["state"] == "ok"
    assert "files" in found()["index"]["detail"]


@pytest.mark.usefixtures("without_landlock")
def test_where_nothing_can_run_apart_it_says_what_is_lost(
    found: Callable[[], dict[str, dict[str, str]]], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    said = found()["sandbox"]
    assert said["state"] == "warn"
    assert said["detail"].startswith("bubblewrap is not installed, and Landlock")
    assert "history of code and rendering" in said["detail"]
    assert said["hint"].startswith("install the packages bubblewrap")


def test_a_database_server_that_is_away_is_one_cause_with_its_remedy(interlock, tmp_path):
    with socket.socket() as closed_port:
        closed_port.bind(("127.0.0.1", 0))
        url = f"postgresql://interlock@127.0.0.1:{closed_port.getsockname()[1]}/interlock"
        settings = {"store": {"url": url}, "approvals": {"enabled": True, "solo": True}}
        (tmp_path / "interlock.yaml").write_text(yaml.safe_dump(settings))
        result = interlock("doctor", "--replay", "demo", "--json")
    failures = {
        row["name"]: row for row in map(json.loads, result.out.splitlines()) if row["state"] == "fail"
    }
    assert list(failures) == ["store", "changes"]
    assert "connect_timeout=SECONDS" in failures["store"]["hint"]
    assert failures["changes"]["hint"] == "see the check `store`"


def changes_of(interlock: Callable[..., Any], tmp_path: Path, text: str, *more: str) -> dict[str, str]:
    """What the doctor finds under these settings of changes and people: findings and their hints."""
    (tmp_path / "interlock.yaml").write_text(text)
    done = interlock("doctor", "--json", *more)
    rows = [json.loads(line) for line in done.out.splitlines()]
    return {row["detail"]: row["hint"] for row in rows if row["name"] in ("changes", "identity provider")}


def test_everything_that_keeps_changes_from_being_made_is_named_at_once(
    interlock: Callable[..., Any], tmp_path: Path
) -> None:
    said = changes_of(interlock, tmp_path, "approvals: {enabled: true}")
    assert said["nobody can sign in to decide"] == "set identity.oidc"
    assert said["no policy names who may request and decide"] == "set policy.access.approve, or policy.bundle"
    assert said["no cluster may be changed"] == "name one in approvals.clusters"
    assert any("identity.people" in each for each in said)
    assert all(said.values()), "each finding names its remedy"


def test_what_only_asks_lacks_neither_a_login_nor_clusters(
    interlock: Callable[..., Any], tmp_path: Path
) -> None:
    said = changes_of(
        interlock, tmp_path, "approvals: {enabled: true, split: true, url: 'http://localhost:1'}"
    )
    assert "the approvals service is down: it has not started. Requests wait until it is back" in said
    assert not any("sign in" in each or "no cluster" in each for each in said)


def test_an_identity_provider_is_asked_for_its_keys(interlock: Callable[..., Any], tmp_path: Path) -> None:
    def settings(issuer: str) -> str:
        return json.dumps({"identity": {"oidc": {"issuer": issuer, "audience": "interlock"}}})

    with running_provider() as provider:
        issuer = provider.issuer
        assert any(f"{issuer} answers" in each for each in changes_of(interlock, tmp_path, settings(issuer)))
        other = settings(issuer.replace("127.0.0.1", "localhost"))
        assert any("another issuer" in each for each in changes_of(interlock, tmp_path, other))
    gone = changes_of(interlock, tmp_path, settings(issuer))
    (why,) = (each for each in gone if each.startswith(f"{issuer}: "))
    assert "ConnectError" in why
    assert gone[why].startswith("until it answers nobody can sign in")


def test_a_bundle_that_two_people_have_not_signed_is_listed_beside_what_needs_no_policy(
    interlock: Callable[..., Any], tmp_path: Path
) -> None:
    folder = bundle(tmp_path / "policy")
    header = folder / "policy.yaml"
    header.write_text(header.read_text().replace("second_signature: 'off'\n", ""))
    (tmp_path / "interlock.yaml").write_text(yaml.safe_dump({"policy": {"bundle": str(folder)}}))
    done = interlock("doctor", "--json")
    said = {row["name"]: row for row in map(json.loads, done.out.splitlines())}
    assert said["policy"]["state"] == "fail" and "the policy bundle widens rights" in said["policy"]["detail"]
    assert "interlock policy sign" in said["policy"]["hint"]
    assert {name for name, row in said.items() if "no policy is in force" in row["detail"]} == {
        "cluster",
        "logs",
        "metrics",
        "platforms",
        "changes",
        "history",
        "knowledge",
        "index",
        "repository",
    }
    assert said["settings"]["state"] == said["record"]["state"] == "ok"
    assert done.code == 1 and "unhealthy: policy" in done.err


def test_settings_that_cannot_be_read_end_the_doctor_with_their_own_words(
    interlock: Callable[..., Any], tmp_path: Path
) -> None:
    (tmp_path / "interlock.yaml").write_text("polcy: {}\n")
    done = interlock("doctor")
    assert done.code == 2 and "did you mean 'policy'?" in done.err


def test_people_without_an_address_are_named_with_the_fix(
    interlock: Callable[..., Any], tmp_path: Path
) -> None:
    url = f"sqlite:///{tmp_path / 'team.db'}"
    with closing(open_store(url)) as store:
        LastSignIns(store, SystemClock()).record_signin(Claims("dan", ("sre",), 0, None, "", {}))
    access = {"ask": ["sre"], "approve": ["sre"]}
    settings = {"store": {"url": url}, "approvals": {"enabled": True}, "policy": {"access": access}}
    hints = changes_of(interlock, tmp_path, yaml.safe_dump(settings))
    problem = "oidc:dan signed in without an e-mail address, and cannot request or approve changes"
    assert "identity.people" in hints[problem]
