"""Writes a log of plain lines, JSON, logfmt, an access log, syslog, klog and stack traces."""

from __future__ import annotations

import json
import random
from collections import Counter
from datetime import datetime, timedelta
from pathlib import Path

NEEDLE = "refused by ledger-db"
_CHUNKS = 61
_LINES = 170
"""Lines a second."""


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
