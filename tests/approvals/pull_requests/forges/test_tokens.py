"""The forge's tokens in the whole product: settings, redaction, the doctor, and what may reach a hosted model."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

import pytest

from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.runtime import Runtime, open_runtime
from interlock.agent.setup.doctor.forges import check_forge_health
from interlock.approvals.gate.decisions import Approver
from interlock.approvals.pull_requests.forges.endpoints import (
    build_forge_api_url,
    build_forge_read_service,
    build_forge_write_endpoint,
)
from interlock.approvals.settings import ForgeSettings
from interlock.core.errors import BadInput
from interlock.core.identity import Principal
from interlock.core.identity.people import IdentityMap
from interlock.core.settings import Settings
from tests.fakes.changing_kube import changing_kube
from tests.fakes.forges import ENVIRONMENT, READ_TOKEN, REPOSITORY, WRITE_TOKEN, Forge
from tests.support.database.migrated import migrated

LISTED = {"repositories": ["acme/gitops"], "token_variable": "FORGE_WRITE"}


def product(
    forge: Forge, folder: Path, environment: Mapping[str, str], **more: Any
) -> AbstractContextManager[Runtime]:
    settings = Settings({"approvals": {"enabled": True, "forges": {"git": forge.settings()}, **more}})
    return open_runtime(
        settings,
        principal=Principal("local:ana"),
        state_dir=migrated(folder),
        cache_dir=folder / "cache",
        environment=environment,
    )


def test_the_tokens_are_redacted_and_a_card_counts_as_the_forges_data(forge: Forge, tmp_path: Path) -> None:
    with product(forge, tmp_path, ENVIRONMENT) as runtime:
        assert "only-a-fake" not in runtime.redactor.clean_text(f"saw {WRITE_TOKEN} and {READ_TOKEN}")
        origins = OriginTracker(runtime, "")
        origins.wrap_tool_call(lambda *_: None)("request_change", {})  # type: ignore[arg-type, return-value]
        assert origins.get_origins().sources == {"forge:git"}


def test_the_doctor_names_an_editable_exclusion_that_matches_nothing(forge: Forge, tmp_path: Path) -> None:
    entry = {
        "repository": "release/gitops",
        "paths": ["apps"],
        "exclude": ["*.yaml", "rbak"],
        "cluster": "prod",
    }
    with product(forge, tmp_path, ENVIRONMENT, forges={"git": forge.settings(editable=[entry])}) as runtime:
        details = [finding.detail for finding in check_forge_health(runtime) if "exclusion" in finding.detail]
    assert details == ["the exclusion 'rbak' matches nothing in the branch main of release/gitops"]


def test_the_product_opens_a_pull_request_without_a_credential_that_writes_to_the_cluster(
    forge: Forge, tmp_path: Path
) -> None:
    forges = {"git": forge.settings(documents={"runbook": {"repository": REPOSITORY}})}
    page = {"cluster": "toy", "kind": "runbook", "name": "web", "text": "# When web is down"}
    with changing_kube() as kube:
        clusters = {"toy": {"preview": {"url": kube.url}, "rights": "policy"}}
        with product(forge, tmp_path, ENVIRONMENT, forges=forges, clusters=clusters, solo=True) as runtime:
            approvals, ana = runtime.approvals, Principal("local:ana")
            assert approvals and approvals.workflow
            change = approvals.change_client.request_change(
                ana, "pull-request-page", page, reason="for the night"
            )
            herself = Approver(IdentityMap({}).resolve_principal(ana), None, "", "cli")
            approvals.workflow.submit_decision(herself, change.id, change.digest, "approve", "read it")
            assert approvals.execute_approved_change(change.id).state == "SUCCEEDED"
    assert [each.headers["authorization"] for each in forge.writes] == [f"Bearer {WRITE_TOKEN}"] * 3
    assert kube.writes == []


@pytest.mark.parametrize(
    ("environment", "split", "state", "detail"),
    [
        (ENVIRONMENT, False, "ok", "release/gitops on git is read; its default branch is main"),
        ({"FORGE_READ": READ_TOKEN}, False, "fail", "the environment variable FORGE_WRITE holds no token"),
        (
            {**ENVIRONMENT, "FORGE_READ": "expired-long-ago"},
            False,
            "fail",
            "the forge git refuses our credential (HTTP 401): Bad credentials",
        ),
        (ENVIRONMENT, True, "warn", "this process only takes requests, and can read a forge's token"),
    ],
)
def test_the_doctor_checks_the_tokens_and_writes_nothing(
    forge: Forge, tmp_path: Path, environment: Mapping[str, str], split: bool, state: str, detail: str
) -> None:
    with product(forge, tmp_path, environment, split=split) as runtime:
        first = next(check_forge_health(runtime))
    assert (first.state, first.detail, forge.writes) == (state, detail, [])


@pytest.mark.parametrize(
    ("kind", "url", "api"),
    [
        ("github", "", "https://api.github.com"),
        ("github", "https://github.com/", "https://api.github.com"),
        ("github", "https://git.example", "https://git.example/api/v3"),
        ("gitlab", "", "https://gitlab.com/api/v4"),
        ("gitea", "https://git.example/gitea/api/v1/", "https://git.example/gitea/api/v1"),
    ],
)
def test_the_address_may_be_that_of_the_server_or_of_its_api(kind: str, url: str, api: str) -> None:
    assert build_forge_api_url(ForgeSettings.model_validate({"kind": kind, "url": url, **LISTED})) == api


@pytest.mark.parametrize(("kind", "version"), [("github", "2022-11-28"), ("gitlab", None)])
def test_only_github_is_asked_for_an_api_version(kind: str, version: str | None) -> None:
    service = build_forge_read_service(
        "git", ForgeSettings.model_validate({"kind": kind, **LISTED}), ENVIRONMENT
    )
    assert service.headers().get("x-github-api-version") == version


def test_the_token_is_not_sent_in_clear_unless_the_settings_say_so() -> None:
    plain = {"kind": "gitea", "url": "http://git.example", **LISTED}
    with pytest.raises(BadInput, match="is not https"):
        build_forge_write_endpoint(ForgeSettings.model_validate(plain), ENVIRONMENT)
    assert (
        build_forge_write_endpoint(
            ForgeSettings.model_validate({**plain, "plain_http": True}), ENVIRONMENT
        ).endpoint.token
        == WRITE_TOKEN
    )
