"""A login that rotates goes unnoticed: it is read again when it expires, and when the cluster refuses it."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import closing
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from pydantic import JsonValue

from interlock.approvals.contract.errors import ApiStatusError
from interlock.approvals.gate.execution.mutator import HttpMutator
from interlock.approvals.gate.previewer import ClusterPreviewer
from interlock.core.clusters.auth.credential_cache import CredentialCache
from interlock.core.clusters.connect import resolve_cluster_endpoint
from interlock.core.clusters.http import HttpTransport
from interlock.core.clusters.settings import ClusterSettings
from interlock.core.connections.endpoint import ClusterCredentials, Endpoint
from interlock.core.errors import BadInput, Forbidden
from tests.fakes.custom_kube import Definition, custom_kube
from tests.fakes.rotating_api import KINDS, PLUGIN, RotatingApi, rotating_api

START = datetime(2026, 3, 1, tzinfo=UTC)
MINUTE = timedelta(minutes=1)


@dataclass
class Ticking:
    """A clock that a test moves."""

    at: datetime = START

    def now(self) -> datetime:
        return self.at


@dataclass
class Issuer:
    """Reads a login that a test sets; None is a file that cannot be read."""

    login: ClusterCredentials | None
    reads: list[bool] = field(default_factory=list)

    def read_credentials(self, *, force_reload: bool) -> ClusterCredentials:
        self.reads.append(force_reload)
        if self.login is None:
            raise BadInput("no login")
        return self.login


@pytest.fixture
def api(tmp_path: Path) -> Iterator[RotatingApi]:
    with custom_kube(Definition("Deployment", "deployments", "apps", "v1", {})) as kube:
        kube.add("Deployment", "api", spec={"replicas": 1})
        with rotating_api(tmp_path, kube.url) as running:
            yield running


def endpoint(api: RotatingApi, kind: str, clock: Ticking | None = None) -> Endpoint:
    one = ClusterSettings(kubeconfig=str(api.kubeconfig), context=kind)
    path = f"{api.folder / 'bin'}:{os.environ['PATH']}"
    return resolve_cluster_endpoint("prod", one, [PLUGIN], {"PATH": path}, clock or Ticking())[0]


def scaled(wire: ClusterPreviewer | HttpMutator, replicas: int, version: int = 100) -> JsonValue:
    """What a cluster answers to a new number of replicas."""
    body: JsonValue = {"spec": {"replicas": replicas}}
    return wire.patch("deployments.apps", "shop", "api", body, "merge", str(version))["spec"]


@pytest.mark.parametrize("kind", KINDS)
def test_every_read_is_answered_though_the_token_rotates_between_them(api: RotatingApi, kind: str) -> None:
    clock = Ticking()
    with closing(HttpTransport(endpoint(api, kind, clock))) as transport:
        for _ in range(5):
            assert transport.get("/api").status == 200
            api.rotate()
            clock.at += timedelta(seconds=2)
            assert transport.get("/api").status == 200
    assert api.refused == 5


@pytest.mark.parametrize("kind", KINDS)
def test_a_dry_run_is_answered_after_a_rotation(api: RotatingApi, kind: str) -> None:
    with closing(ClusterPreviewer(endpoint(api, kind))) as previewer:
        assert scaled(previewer, 2) == {"replicas": 2}
        api.rotate()
        assert scaled(previewer, 3) == {"replicas": 3}


@pytest.mark.parametrize("kind", ["file", "inline"])
def test_a_change_is_sent_with_the_newest_login(api: RotatingApi, kind: str) -> None:
    with closing(HttpMutator(endpoint(api, kind))) as mutator:
        assert scaled(mutator, 2) == {"replicas": 2}
        api.rotate()
        assert scaled(mutator, 3, 101) == {"replicas": 3}
    assert api.refused == 0


def test_a_refused_change_is_not_sent_again_and_the_next_one_has_a_new_login(api: RotatingApi) -> None:
    with closing(HttpMutator(endpoint(api, "plugin"))) as mutator:
        assert scaled(mutator, 2) == {"replicas": 2}
        api.rotate()
        with pytest.raises(ApiStatusError, match="Unauthorized"):
            scaled(mutator, 3, 101)
        assert api.refused == 1
        assert scaled(mutator, 3, 101) == {"replicas": 3}


def test_a_login_is_read_again_when_it_expires_and_not_before() -> None:
    clock, issuer = Ticking(), Issuer(ClusterCredentials("one", expires_at=START + MINUTE))
    logins = CredentialCache(issuer, clock)
    issuer.login = ClusterCredentials("two", expires_at=START + 2 * MINUTE)
    clock.at += MINUTE * 0.9
    assert logins.get_credentials().authorization == "one"
    clock.at += MINUTE * 0.1
    assert logins.get_credentials().authorization == "two"
    assert issuer.reads == [False, False]


def test_an_expired_login_that_cannot_be_renewed_is_an_error_and_no_refusal() -> None:
    clock, issuer = Ticking(), Issuer(ClusterCredentials("one", expires_at=START))
    logins = CredentialCache(issuer, clock)
    issuer.login = None
    with pytest.raises(BadInput, match="no login"):
        logins.get_credentials()


def test_who_may_not_log_in_starts_a_plugin_once_a_second_at_most() -> None:
    clock, issuer = Ticking(), Issuer(ClusterCredentials("one"))
    logins = CredentialCache(issuer, clock)
    for _ in range(100):
        assert logins.renew_credentials(logins.get_credentials()) is None
        clock.at += timedelta(milliseconds=20)
    assert issuer.reads.count(True) == 2


def test_one_thread_renews_a_login_for_all() -> None:
    issuer = Issuer(ClusterCredentials("one"))
    logins = CredentialCache(issuer, Ticking())
    refused, issuer.login = logins.get_credentials(), ClusterCredentials("two")
    assert [logins.renew_credentials(refused), logins.renew_credentials(refused)] == [
        issuer.login,
        issuer.login,
    ]
    assert issuer.reads == [False, True]


def test_a_login_is_not_sent_to_a_server_that_the_kubeconfig_names_later(api: RotatingApi) -> None:
    with closing(HttpTransport(endpoint(api, "inline"))) as transport:
        api.rotate()
        text = api.kubeconfig.read_text()
        api.kubeconfig.write_text(text.replace("https://127.0.0.1:", "https://127.0.0.2:"))
        with pytest.raises(Forbidden, match="Unauthorized"):
            transport.get("/api")


def test_a_token_file_that_is_gone_for_a_moment_does_no_harm(api: RotatingApi) -> None:
    one = ClusterSettings(kubeconfig=str(api.kubeconfig), context="file")
    clock = Ticking()
    with closing(HttpTransport(resolve_cluster_endpoint("prod", one, [], {}, clock)[0])) as transport:
        (api.folder / "token").unlink()
        clock.at += MINUTE
        assert transport.get("/api").status == 200
        api.rotate()
        clock.at += MINUTE
        assert transport.get("/api").status == 200
    assert api.refused == 0
