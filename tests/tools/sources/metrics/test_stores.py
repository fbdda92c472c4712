"""The other stores that speak Prometheus' API: tenants, partial answers, secrets."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path
from typing import Any

import pytest

from interlock.agent.setup.composition.own_secrets import collect_own_secrets
from interlock.core.errors import BadInput, Forbidden, Unreachable
from interlock.core.settings import Settings
from interlock.tools.sources.metrics.alertmanager import Alertmanager
from interlock.tools.sources.metrics.settings import MetricsSettings
from tests.fakes.http_service import Reply
from tests.fakes.http_service import served as http_served
from tests.tools.sources.metrics.conftest import Ask
from tests.tools.sources.metrics.stores import mimir, partial, served, slow

UP = {"query": "up"}


def test_mimir_gets_its_tenant_and_password(ask: Ask, tmp_path: Path) -> None:
    (tmp_path / "secret").write_text("hunter2-long\r\n")
    login = {"user": "interlock", "secret_file": str(tmp_path / "secret")}
    with served(mimir) as url:
        assert (
            ask(url=url, tenant="payments", **login)
            .call_tool("metrics_query", UP)
            .text.startswith("pod=a: 3\n")
        )
        with pytest.raises(Forbidden, match="refuses our credential"):
            ask(url=url, tenant="payments").call_tool("metrics_query", UP)
        with pytest.raises(Forbidden, match="wants to know the tenant"):
            ask(url=url, **login).call_tool("metrics_query", UP)


def test_a_partial_answer_says_so(ask: Ask) -> None:
    with served(partial) as url:
        limits = ask(url=url).call_tool("metrics_query", UP).limits
    assert limits == (
        "prod answered in part: some of its storage is missing",
        "prod warns: store-2: unreachable",
    )


def test_a_query_that_takes_too_long_is_not_asked_again(ask: Ask) -> None:
    asked: list[str] = []

    def counted(path: str, *more: Any) -> tuple[int, Any]:
        asked.append(path)
        return slow(path, *more)

    with (
        served(counted) as url,
        pytest.raises(Unreachable, match="timed out in expression evaluation after 7s"),
    ):
        ask(url=url, seconds=7).call_tool("metrics_query", UP)
    assert asked == ["/api/v1/query"]


def test_a_secret_that_is_not_there_is_named(ask: Ask) -> None:
    with pytest.raises(BadInput, match="PROM_TOKEN is not set"):
        ask(secret_variable="PROM_TOKEN").call_tool("metrics_query", UP)


def test_plain_http_to_another_machine_has_to_be_allowed(ask: Ask) -> None:
    with pytest.raises(BadInput, match="is not https"):
        ask(url="http://prometheus.monitoring.svc:9090").call_tool("metrics_query", UP)


def test_the_redactor_knows_every_secret() -> None:
    source = {"url": "https://a.example", "secret_variable": "PROM_TOKEN"}
    logs = {"kind": "datadog", "secret_variable": "DATADOG_KEYS"}
    settings = Settings(
        {
            "metrics": {"sources": {"a": source}, "alertmanagers": {"b": source}},
            "logs": {"sources": {"c": logs}},
        }
    )
    keys = {"PROM_TOKEN": "a-long-token", "DATADOG_KEYS": "api-key-1:app-key-1"}
    assert sorted(collect_own_secrets(settings, keys)) == [
        "a-long-token",
        "api-key-1",
        "api-key-1:app-key-1",
        "app-key-1",
    ]
    assert collect_own_secrets(settings, {}) == []


def test_an_alertmanager_gets_its_tenant() -> None:
    with http_served(
        lambda request: Reply.of([], 200 if request.headers.get("x-scope-orgid") == "payments" else 401)
    ) as url:
        section = MetricsSettings.model_validate(
            {"alertmanagers": {"mimir": {"url": url, "tenant": "payments"}}}
        )
        with closing(Alertmanager("mimir", section.alertmanagers["mimir"], {})) as alertmanager:
            assert alertmanager.fetch_alerts() == []
