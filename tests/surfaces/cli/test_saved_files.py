"""Files and pipes as Windows, PowerShell and editors save them give each command what it needs."""

from __future__ import annotations

import io
import json
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from interlock.core.errors import BadInput
from interlock.surfaces.cli.decisions import read_token_file

Interlock = Callable[..., Any]
ENCODINGS = ["utf-8", "utf-8-sig", "utf-16", "utf-16-le"]


def give(monkeypatch: pytest.MonkeyPatch, raw: bytes) -> None:
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(raw)))


@pytest.mark.parametrize("encoding", ENCODINGS)
def test_settings_are_read_in_any_encoding(interlock: Interlock, tmp_path: Path, encoding: str) -> None:
    text = '# Müller\nagent:\n  max_seconds: 90\nclusters:\n  named: {a: {context: x, namespaces: [shop, "no"]}}\n'
    (tmp_path / "interlock.yaml").write_text(text, encoding=encoding, newline="\r\n")
    shown = json.loads(interlock("config", "show", "--json").out)
    assert shown["agent"]["max_seconds"] == 90
    assert shown["clusters"]["named"]["a"]["namespaces"] == ["shop", "no"]


def test_settings_in_a_legacy_code_page_are_refused_with_the_line(
    interlock: Interlock, tmp_path: Path
) -> None:
    (tmp_path / "interlock.yaml").write_text("agent: {}\n# Müller\n", encoding="cp1252")
    done = interlock("config", "check")
    assert done.code == 2
    assert "settings file interlock.yaml is not UTF-8: line 2 has the byte 0xFC" in done.err
    assert "save the file again as UTF-8" in done.err


def test_interlock_yml_is_read_and_the_one_that_is_not_is_named(interlock: Interlock, tmp_path: Path) -> None:
    (tmp_path / "interlock.yml").write_text("agent: {max_seconds: 11}\n")
    done = interlock("config", "show", "--json")
    assert (json.loads(done.out)["agent"]["max_seconds"], done.err) == (11, "")
    (tmp_path / "interlock.yaml").write_text("agent: {max_seconds: 22}\n")
    done = interlock("config", "show", "--json")
    assert json.loads(done.out)["agent"]["max_seconds"] == 22
    assert done.err == "note: interlock.yaml is read; interlock.yml beside it is not\n"


@pytest.mark.parametrize("text", ["[" * 10_000, "agent: " + "{a: " * 10_000])
def test_settings_nested_too_deeply_are_refused(interlock: Interlock, tmp_path: Path, text: str) -> None:
    (tmp_path / "interlock.yaml").write_text(text)
    done = interlock("config", "check")
    assert done.code == 2
    assert "nested deeper than 200 levels" in done.err or "maximum nesting depth" in done.err


@pytest.mark.parametrize("encoding", ENCODINGS)
def test_redact_reads_standard_input_in_any_encoding(
    interlock: Interlock, monkeypatch: pytest.MonkeyPatch, encoding: str
) -> None:
    give(monkeypatch, "user=Müller\npassword=hunter2hunter2\n".encode(encoding))
    assert interlock("redact").out == "user=Müller\npassword=<secret:password#1>\n"
    rows = [{"id": number, "text": "password=hunter2hunter2"} for number in (1, 2)]
    give(monkeypatch, "\n".join(map(json.dumps, rows)).encode(encoding))
    shown = [json.loads(line)["text"] for line in interlock("redact", "--batch").out.splitlines()]
    assert shown == ["password=<secret:password#1>"] * 2


def test_redact_says_which_characters_it_could_not_read(
    interlock: Interlock, monkeypatch: pytest.MonkeyPatch
) -> None:
    give(monkeypatch, b"M\xfcller")
    done = interlock("redact")
    assert done.out == "M\ufffdller"
    assert "note: standard input is not UTF-8 (byte 1)" in done.err
    give(monkeypatch, b'{"id": 1, "text": "M\xfcller"}\n')
    assert "line 1 is not UTF-8: it has the byte 0xFC" in interlock("redact", "--batch").err


@pytest.mark.parametrize("encoding", ENCODINGS)
def test_a_batch_of_queries_is_read_in_any_encoding(
    interlock: Interlock, tmp_path: Path, encoding: str
) -> None:
    row = json.dumps({"id": "1", "query": "container OOMKilled \u2028 exit code 137"}, ensure_ascii=False)
    (tmp_path / "queries.jsonl").write_text(f"{row}\n", encoding=encoding, newline="\r\n")
    done = interlock("search", "--batch", "queries.jsonl", "-k", "1")
    assert json.loads(done.out)["hits"][0]["path"] == "pod-oom-killed.md"


@pytest.mark.parametrize("encoding", ENCODINGS)
def test_a_token_is_read_in_any_encoding(tmp_path: Path, encoding: str) -> None:
    (tmp_path / "token").write_text("a.b.c\n", encoding=encoding)
    assert read_token_file(str(tmp_path / "token")) == "a.b.c"


def test_a_file_without_a_token_is_called_empty(tmp_path: Path) -> None:
    (tmp_path / "token").write_text("\n")
    with pytest.raises(BadInput, match=r"the token .*token is empty"):
        read_token_file(str(tmp_path / "token"))
