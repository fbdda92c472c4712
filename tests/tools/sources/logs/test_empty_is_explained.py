"""A search that may have missed lines says so in its first line and in the exit code, and `doctor` names the setting."""

from __future__ import annotations

import json
import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from interlock.surfaces.cli.main import run_cli
from tests.fakes.datadog_server import Datadog
from tests.fakes.elastic_server import Elastic
from tests.fakes.loki_server import Loki
from tests.fakes.splunk_server import Splunk
from tests.tools.sources.logs.conftest import minutes_ago, nanoseconds

Serve = Callable[[Any], str]
Command = Callable[..., tuple[int, str, str]]
INCOMPLETE = 6
DATADOG = {"kind": "datadog", "secret_variable": "DATADOG_KEYS"}


@pytest.fixture
def command(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Command:
    """Runs a command over one source: its exit code, output and messages."""
    monkeypatch.setenv("INTERLOCK_STATE_DIR", str(tmp_path / "state"))
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
    monkeypatch.setenv("DATADOG_KEYS", "api:app")

    def start(source: dict[str, Any], *words: str) -> tuple[int, str, str]:
        file = tmp_path / "interlock.yaml"
        file.write_text(json.dumps({"logs": {"sources": {"prod": source}}}))
        code = run_cli([*words, "--config", str(file)])
        return code, *capsys.readouterr()

    return start


def files(folder: Path, *lines: str) -> dict[str, Any]:
    (folder / "api.log").write_text("".join(f"{line}\n" for line in lines))
    return {"kind": "files", "paths": [str(folder / "api.log")]}


def odd_loki() -> Loki:
    loki = Loki()
    loki.push(nanoseconds(minutes_ago(2)), "INFO up", job="api", k8s_ns="shop", k8s_pod="api-1")
    return loki


@pytest.mark.parametrize(
    ("server", "source", "why"),
    [
        (Datadog(meta={"status": "timeout"}), DATADOG, "prod timed out"),
        (
            Datadog(meta={"warnings": [{"code": "unknown_index", "detail": "indexes: foo"}]}),
            DATADOG,
            "partial result: indexes: foo",
        ),
        (Splunk(out_of_time=True), {"kind": "splunk", "index": "main"}, "auto-finalized after time limit"),
    ],
    ids=["datadog timeout", "datadog warning", "splunk"],
)
@pytest.mark.parametrize("more", [[], ["--patterns"]], ids=["lines", "patterns"])
def test_a_search_that_was_cut_is_not_called_empty(
    server: Any, source: dict[str, Any], why: str, more: list[str], serve: Serve, command: Command
) -> None:
    code, _, said = command({**source, "url": serve(server)}, "logs", *more)
    assert "0 log lines" not in said and code == INCOMPLETE
    assert said.startswith("incomplete: ") and why in said.partition("\n")[0]


def test_a_search_that_read_everything_says_what_it_read(tmp_path: Path, command: Command) -> None:
    time_text = f"{minutes_ago(1):%Y-%m-%dT%H:%M:%SZ}"
    source = files(tmp_path, f"{time_text} INFO up")
    assert command(source, "logs", "--level", "error") == (
        0,
        "",
        f"0 log lines found: level=error in the last 60 minutes (searched prod, 1 line checked; oldest line read: {time_text})\n",
    )


def test_lines_without_a_time_are_shown_and_named(tmp_path: Path, command: Command) -> None:
    code, out, said = command(files(tmp_path, "10:15:30 INFO up"), "logs", "--since", "10m")
    assert (code, out) == (INCOMPLETE, "api 10:15:30 INFO up\n")
    assert said.startswith("incomplete: 1 lines have no time")


def test_a_log_without_levels_is_named_in_a_search_by_level(tmp_path: Path, command: Command) -> None:
    code, _, said = command(
        files(tmp_path, f"{minutes_ago(1).isoformat()} cannot connect"), "logs", "--level", "error"
    )
    assert code == INCOMPLETE and "api.log have no level" in said.partition("\n")[0]


def test_the_rows_of_a_trace_are_printed_below_their_error(tmp_path: Path, command: Command) -> None:
    source = files(tmp_path, f"{minutes_ago(1).isoformat()} fail: Shop.Api[0]", "      Charge refused")
    assert command(source, "logs", "--level", "error") == (
        0,
        "api fail: Shop.Api[0]\napi       Charge refused\n",
        "",
    )


def test_a_missing_field_is_named_with_the_setting_that_mends_it(serve: Serve, command: Command) -> None:
    source = {"kind": "loki", "url": serve(odd_loki())}
    code, _, said = command(source, "logs", "api")
    assert code == INCOMPLETE and "logs.sources.prod.names: {pod: k8s_pod}" in said.partition("\n")[0]
    assert command({**source, "names": {"pod": "k8s_pod"}}, "logs", "api")[:2] == (0, "api-1 INFO up\n")


def test_doctor_shows_the_fields_of_a_sample_and_the_setting_for_missing_ones(
    serve: Serve, command: Command
) -> None:
    _, out, _ = command({"kind": "loki", "url": serve(odd_loki())}, "doctor")
    assert "namespace: none; pod: none" in out
    assert "logs.sources.prod.names: {namespace: k8s_ns, pod: k8s_pod}" in out
    elastic = Elastic()
    vector = {"kubernetes.pod_namespace": "shop", "kubernetes.pod_name": "api-1", "message": "INFO up"}
    elastic.put("logs-a", {"timestamp": minutes_ago(2).isoformat(), **vector})
    _, out, _ = command({"kind": "elasticsearch", "url": serve(elastic)}, "doctor")
    assert (
        "namespace: kubernetes.pod_namespace; pod: kubernetes.pod_name; message: message; level: the text; time: timestamp"
        in out
    )


def test_a_store_without_a_known_time_field_is_refused_with_the_setting(
    serve: Serve, command: Command
) -> None:
    elastic = Elastic()
    elastic.put("logs-a", {"written": minutes_ago(2).isoformat(), "message": "INFO up"})
    code, _, said = command({"kind": "elasticsearch", "url": serve(elastic)}, "logs")
    assert code == 2 and "names: {time: written}" in said


def test_files_that_nobody_writes_to_any_more_are_named(tmp_path: Path, command: Command) -> None:
    source = files(tmp_path, "2026-03-02T10:15:30Z INFO up")
    os.utime(tmp_path / "api.log", (1, 1))
    code, _, said = command(source, "logs")
    assert code == 0 and "no file of prod was written to within the window" in said
