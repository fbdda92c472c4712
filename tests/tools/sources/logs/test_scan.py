"""A large log is counted in blocks, with the answers of reading every line."""

from __future__ import annotations

import json
import random
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from interlock.tools.sources.logs.backend import LogLine, LogQuery
from interlock.tools.sources.logs.formats import parse_log_file_line
from interlock.tools.sources.logs.jsonl import LineCollector, iter_numbered_lines
from interlock.tools.sources.logs.kinds.files import open_store
from interlock.tools.sources.logs.settings import LogSourceSettings
from tests.support.mixed_log import write_log
from tests.tools.sources.logs.conftest import minutes_ago


@pytest.fixture(scope="module")
def mixed(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Three megabytes of every format, with a stack trace, a key, colours and escapes where blocks begin and end."""
    file = tmp_path_factory.mktemp("mixed") / "mixed.log"
    write_log(file, 3_000_000, minutes_ago(3))
    lines = file.read_text().splitlines(keepends=True)
    at = f"{minutes_ago(4):%Y-%m-%dT%H:%M:%SZ}"
    odd = [
        f"{at} ERROR lost\n", *["\tat a.B.refused by ledger-db\n"] * 150,
        f"{at} \x1b[31mERR\x1b[0mOR coloured\n", "\n", "x" * 1_100_000 + "\n",
        "-----BEGIN RSA PRIVATE KEY-----\n", "MIIErefusedbyledgerdb\n", "-----END RSA PRIVATE KEY-----\n",
        f'{{"time": "{at}", "level": "error", "msg": "gr\\u00f6\\u00dfe \\"x\\""}}\n',
    ]  # fmt: skip
    for place in (len(lines) // 3, len(lines)):
        lines[place:place] = odd
    file.write_text("".join(lines))
    return file


@pytest.fixture(scope="module")
def parsed(mixed: Path) -> list[LogLine | None]:
    """Every line that is not blank, read one after the other."""
    written = datetime.fromtimestamp(mixed.stat().st_mtime, UTC)
    lines: list[LogLine | None] = []
    with mixed.open("rb") as file:
        for number, raw in iter_numbered_lines(file, LineCollector(LogQuery())):
            text = raw.decode().rstrip("\r\n") if raw else None
            if text is None or text.strip():
                line = (
                    parse_log_file_line(text, str(mixed), number, service="mixed", modified_at=written)
                    if text
                    else None
                )
                lines.append(line and replace(line, source="x"))
    return lines


@pytest.mark.system
@pytest.mark.parametrize(
    ("minutes", "asked"),
    [
        (None, {}),
        (4.5, {}),
        (30, {}),
        (None, {"text": "refused by ledger-db"}),
        (4.5, {"text": "refused by ledger-db"}),
        (None, {"text": "größe"}),
        (None, {"text": '"x"'}),
        (None, {"regex": r"refused by \w+-db"}),
        (None, {"regex": "^(gr|java)"}),
        (None, {"regex": r"e .x."}),
        (None, {"level": "error"}),
        (4.5, {"level": "warn"}),
        (None, {"level": "debug", "text": "cache"}),
        (None, {"service": "kubelet"}),
        (None, {"service": "mixed", "level": "error"}),
        (None, {"workload": "node"}),
        (None, {"namespace": "shop"}),
    ],
)
@pytest.mark.matrix
def test_lines_that_are_only_counted_are_the_same_as_lines_that_are_read(
    minutes: float | None, asked: dict[str, str], mixed: Path, parsed: list[LogLine | None]
) -> None:
    start = minutes_ago(minutes) if minutes else None
    query = LogQuery(**asked, start=start, end=minutes_ago(0), limit=300)  # type: ignore[arg-type]
    every = LineCollector(query)
    for line in parsed:
        every.add_line(line)
    found = open_store("x", LogSourceSettings(kind="files", paths=[str(mixed)], seconds=300), {}).search(
        query
    )
    wanted = every.build_page()
    assert (found.total, found.outside_window_count, found.no_namespace_count) == (
        wanted.total,
        wanted.outside_window_count,
        wanted.no_namespace_count,
    )
    assert found.lines == wanted.lines


@pytest.mark.parametrize("uses_epoch", [False, True])
@pytest.mark.parametrize("punctual_share", [0.02, 0.5])
def test_a_late_host_in_a_large_file_hides_no_line_of_another(tmp_path, punctual_share, uses_epoch):
    file, first_time = tmp_path / "long.log", minutes_ago(200)
    generator = random.Random(1)
    lines = [(first_time + timedelta(seconds=n), generator.random() < punctual_share) for n in range(10_000)]
    with file.open("w") as stream:
        for at, is_punctual in lines:
            logged_at = at if is_punctual else at - timedelta(hours=3)
            time = logged_at.timestamp() if uses_epoch else logged_at.isoformat()
            print(
                json.dumps(
                    {"ts": time, "msg": f"due {first_time if at.second < 2 else ''} {'served ' * 120}"}
                ),
                file=stream,
            )
    start, end = lines[3_000][0] - timedelta(seconds=0.5), lines[3_999][0] + timedelta(seconds=0.5)
    store = open_store("x", LogSourceSettings(kind="files", paths=[str(file)], seconds=300), {})
    assert store.search(LogQuery(start=start, end=end, limit=5)).total == sum(
        is_punctual for _, is_punctual in lines[3_000:4_000]
    )


@pytest.mark.parametrize("end_minutes", [110, 61, 20])
def test_lines_that_arrived_late_are_found_among_those_after_the_window(tmp_path, end_minutes):
    file, first_time = tmp_path / "long.log", minutes_ago(120)
    times = [first_time + timedelta(seconds=number * 0.8) for number in range(9_000)]
    times[8_000:8_000] = [first_time + timedelta(minutes=5, milliseconds=number) for number in range(1, 4)]
    file.write_text("".join(f"{at:%Y-%m-%dT%H:%M:%S.%fZ} INFO {'served ' * 90}\n" for at in times))
    end = minutes_ago(end_minutes)
    store = open_store("x", LogSourceSettings(kind="files", paths=[str(file)], seconds=300), {})
    page = store.search(LogQuery(end=end, limit=50))
    early_times = sorted(at for at in times if at <= end)
    assert [line.at for line in page.lines] == early_times[-50:]
    assert (page.total, page.outside_window_count) == (len(early_times), len(times) - len(early_times))
    assert page.newest_outside_window == times[-1]
