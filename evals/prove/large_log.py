"""A mixed log of two gigabytes, asked as people ask: `python -m evals run prove-large-log`.

A day of plain lines, JSON, logfmt, an access log, syslog, klog and stack traces is written to one file; how many lines hold what
is known from the writing. Each question runs in a process of its own and must count them exactly. Beside it, in the same run:
a log of a tenth of the size, `wc -l`, and drain3 with masks on the first lines.
"""

from __future__ import annotations

import json
import random
import resource
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from itertools import islice
from pathlib import Path

import click
from pydantic import JsonValue

from evals.bench.patterns import drain3_miner
from evals.bench.report import Figure, report
from evals.places import ROOT
from interlock.core.process import run

SIZE = 2_000_000_000
MOST_MB = 300
NEEDLE = "refused by ledger-db"
_CHUNKS = 61
_LINES = 170
"""Lines a second."""
_SAMPLE = 100_000
QUESTIONS: Mapping[str, Mapping[str, object]] = {
    "last hour": {"since_minutes": 60},
    "a text": {"text": NEEDLE, "since_minutes": None},
    "an expression": {"regex": r"refused by \w+-db", "since_minutes": None},
    "errors": {"level": "error", "since_minutes": None},
    "every line": {"since_minutes": None},
}


@dataclass(frozen=True)
class Answer:
    """What one question took, start-up included, and how many lines it counted. A busy machine does not count in `cpu`."""

    seconds: float
    cpu: float
    megabytes: float
    total: int
    limits: tuple[str, ...]


def write_log(path: Path, size: int, end: datetime) -> Counter[str]:
    """Write a log of about `size` bytes that ends at a time; how many lines answer each question but the first."""
    rng = random.Random(7)
    chunks = [_second(rng, number) for number in range(_CHUNKS)]
    marks = 13  # characters that a time has more than its mark, on average
    seconds = max(1, size * _CHUNKS // sum(len(text) + marks * text.count(b"@") for text, _ in chunks))
    counts: Counter[str] = Counter()
    with path.open("wb") as file:
        for number in range(seconds):
            text, held = chunks[number % _CHUNKS]
            at = end - timedelta(seconds=seconds - number)
            own = at.astimezone()
            for mark, form in ((b"@I", at.strftime("%Y-%m-%dT%H:%M:%SZ")), (b"@C", at.strftime("%d/%b/%Y:%H:%M:%S +0000")),
                               (b"@S", own.strftime("%b %d %H:%M:%S")), (b"@K", own.strftime("%m%d %H:%M:%S.000000"))):  # fmt: skip
                text = text.replace(mark, form.encode())
            file.write(text)
            counts += held
    return counts


def _second(rng: random.Random, number: int) -> tuple[bytes, Counter[str]]:
    """The lines of one second, with marks for its time."""
    lines: list[str] = []
    errors = needles = 0
    for _ in range(_LINES):
        what = rng.randrange(100)
        some, other = rng.randrange(10**6), rng.randrange(2_000)
        if what < 30:
            lines.append(f"@I INFO request {some:x} for /cart/{other} took {other} ms")
        elif what < 55:
            lines.append(
                json.dumps(
                    {"time": "@I", "level": "info", "msg": f'served "{some}"', "trace_id": f"{some:032x}"}
                )
            )
        elif what < 70:
            lines.append(f'time=@I level=debug msg="cache hit" key=user:{some}')
        elif what < 85:
            status = 500 if other < 40 else 200
            errors += status == 500
            lines.append(f'10.0.{other % 250}.7 - - [@C] "GET /item/{some} HTTP/1.1" {status} {other}')
        elif what < 92:
            lines.append(f"@S node-{other % 9} kubelet[{other}]: probe of pod {some:x} succeeded")
        elif what < 97:
            lines.append(f"I@K   {other} sync.go:{other}] synced {some}")
        elif what < 98:
            errors += 1
            trace = ["\tat com.shop.Cart.total(Cart.java:17)", "\tat com.shop.Cart.pay(Cart.java:99)"]
            lines += [f"@I ERROR java.lang.IllegalStateException: cart {some}", *trace]
        elif what < 99 or number % 7:
            errors += 1
            lines.append(json.dumps({"time": "@I", "level": "error", "msg": f"could not pay {some}"}))
        else:
            errors += 1
            needles += 1
            lines.append(f"@I ERROR connection {some} {NEEDLE} (10.0.0.{other % 250})")
    counts = {"a text": needles, "an expression": needles, "errors": errors, "every line": len(lines)}
    return "".join(f"{line}\n" for line in lines).encode(), Counter(counts)


def asked(log: Path, question: Mapping[str, object]) -> Answer:
    """The product's answer in a process of its own."""
    command = [
        sys.executable,
        "-m",
        "evals.prove.large_log",
        "--one",
        str(log),
        json.dumps(question),
    ]
    begun = time.monotonic()
    done = run(command, cwd=ROOT, seconds=1_800)
    taken = time.monotonic() - begun
    answer = json.loads(done.out)
    return Answer(taken, answer["cpu"], answer["megabytes"], answer["total"], tuple(answer["limits"]))


def _one(log: str, question: str) -> None:
    """In the child."""
    from interlock.agent.runtime import open_runtime
    from interlock.core.identity import Principal
    from interlock.core.settings import Settings

    source: dict[str, JsonValue] = {"kind": "files", "paths": [log], "seconds": 300}
    with tempfile.TemporaryDirectory() as scratch:
        home = Path(scratch)
        with open_runtime(
            Settings({"logs": {"sources": {"big": source}}}),
            principal=Principal("local:prove"),
            state_dir=home / "state",
            cache_dir=home / "cache",
            environment={"KUBECONFIG": str(home / "none")},
        ) as runtime:
            result = runtime.call_tool("log_search", json.loads(question))
    data = result.data if isinstance(result.data, dict) else {}
    used = resource.getrusage(resource.RUSAGE_SELF)
    cost = {"cpu": used.ru_utime + used.ru_stime, "megabytes": used.ru_maxrss / 1024}
    print(json.dumps({**cost, "total": data["total"], "limits": result.limits}))


def _drained(log: Path) -> float:
    """Megabytes a CPU second of drain3 with masks."""
    miner = drain3_miner()
    with log.open(encoding="utf-8") as file:
        lines = [*islice(file, _SAMPLE)]
    begun = time.process_time()
    for line in lines:
        miner.add_log_message(line)
    return sum(map(len, lines)) / 1e6 / (time.process_time() - begun)


def _figures(
    name: str, big: Answer, small: Answer, wanted: int | None, beside: str, size: int
) -> list[Figure]:
    """A window is as large in both logs: its cost may not grow at all."""
    exact = (wanted is None or big.total == wanted) and not any("was read to" in one for one in big.limits)
    result = f"{name}: {big.total:,} lines found, {'all that were written' if wanted else 'in the window'}"
    most, growth = 11.0 if wanted else 1.5, big.cpu / small.cpu
    return [
        Figure(f"{name}, answer", big.seconds, "s", "exact", result, exact),
        Figure(f"{name}, peak", big.megabytes, "MB", f"<= {MOST_MB}", beside, big.megabytes <= MOST_MB),
        Figure(f"{name}, speed", size / 1e6 / big.cpu, "MB a CPU second", "none", beside, holds=True),
        Figure(f"{name}, beside a tenth", growth, "times the CPU", f"<= {most:g}", beside, growth <= most),
    ]


@click.command()
@click.option("--size", default=SIZE, show_default=True, help="Bytes of the log.")
@click.option("--folder", type=click.Path(path_type=Path, file_okay=False), help="Where it is written.")
def main(size: int, folder: Path | None) -> None:
    """Write, ask, compare."""
    figures: list[Figure] = []
    with tempfile.TemporaryDirectory(dir=folder) as scratch:
        end = datetime.now(UTC)
        big, small = Path(scratch) / "big.log", Path(scratch) / "small.log"
        counts = write_log(big, size, end)
        write_log(small, size // 10, end)
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        lines = int(run(["wc", "-l", str(big)], seconds=600).out.split()[0])
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        taken = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
        beside = f"MB a CPU second: wc -l {big.stat().st_size / 1e6 / taken:,.0f}, drain3 with masks {_drained(big):.1f}"
        click.echo(f"{big.stat().st_size / 1e9:.2f} GB, {lines} lines")
        for name, question in QUESTIONS.items():
            answers = asked(big, question), asked(small, question)
            figures += _figures(name, *answers, counts.get(name), beside, big.stat().st_size)
            click.echo(f"{name}: {answers[0]}")
    report(figures)


if __name__ == "__main__":
    if sys.argv[1:2] == ["--one"]:
        _one(*sys.argv[2:])
    else:
        main()
