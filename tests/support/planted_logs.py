"""Seeded logs in which one line names a secret, and others hold its bare copy."""

import json
import random
from datetime import UTC, datetime, timedelta
from string import ascii_letters, digits

from tests.support.secret_logs import list_document_rows

START = datetime(2026, 1, 1, 11, tzinfo=UTC)
WINDOW = {"start": "2026-01-01T10:00:00Z", "end": "2026-01-01T12:00:00Z"}
HIT = "payment retried"
LAYOUTS = ("plain", "json", "container")


def draw_secrets(world):
    generator = random.Random(f"secrets {world}")
    return ["Zq7" + "".join(generator.choices(ascii_letters + digits, k=11)) for _ in range(24)]


def list_namings(secret):
    """Each entry has the rows that name the secret. A row is a message, or the fields of a record."""
    return [
        [f"INFO {HIT} with password={secret}"],
        [f"DEBUG login password={secret}"],
        [{"msg": HIT, "token": secret}],
        [{"msg": f"{HIT} with password", "is": 1}, {"msg": HIT, "body": json.dumps({"api_key": secret})}],
        [{"msg": f"{HIT} with --password", "": secret}],
        [f"INFO {HIT} at postgres://app:{secret}@db.internal:5432/ledger"],
        [f"INFO payment re\x1b[0mtried with pass\u200bword={secret}"],
        [f"INFO {HIT} with", "args:", "- --db-password", f"- {secret}"],
        ["name: DB_PASSWORD", f"value: {secret} # {HIT}"],
        *(rows for rows in list_document_rows(secret) if len(rows) < 50),
    ]


def build_rows(seed, world, row_count):
    """Return rows that differ between worlds only in their secrets. A third of them have `HIT`."""
    generator = random.Random(seed)
    rows_by_position = [[_draw_harmless_row(generator)] for _ in range(row_count)]
    for secret in draw_secrets(world):
        position = generator.choice([generator.randrange(row_count), row_count - generator.randrange(1, 900)])
        rows_by_position[position] += generator.choice(list_namings(secret))
        near_position = position + generator.choice([-1, 1]) * generator.choice([1, 30, 200, 600])
        for copy_position in (near_position % row_count, row_count - generator.randrange(1, 60)):
            copy = generator.choice([f"WARN {HIT} for {secret} again", {"msg": HIT, "route": secret}])
            rows_by_position[copy_position].append(copy)
    return [row for rows in rows_by_position for row in rows]


def _draw_harmless_row(generator):
    number = generator.randrange(10**6)
    rows = [
        f"INFO {HIT} order={number} route=/pay",
        {"msg": HIT, "route": "/pay", "status": 200, "trace": f"{generator.getrandbits(64):016x}"},
        {"msg": f"paid by user{number}@example.com", "route": "/cart", "user": {"id": number}},
        {"msg": "served", "route": f"/u/ann{number % 3}%40example.com", "duration_ms": 1.5},
        f"INFO GET /orders/{number} 200 12ms",
        "INFO all is well" + " and so on" * 200,
    ]
    return generator.choice(rows)


def iter_timed_rows(rows):
    return ((START + timedelta(milliseconds=50 * index), row) for index, row in enumerate(rows))


def format_log(rows, layout):
    return "".join(
        _format_row(f"{at:%Y-%m-%dT%H:%M:%S.%f}Z", row, layout) for at, row in iter_timed_rows(rows)
    )


def _format_row(time_text, row, layout):
    if layout == "json":
        fields = row if isinstance(row, dict) else {"msg": row}
        return json.dumps({"time": time_text, **fields}) + "\n"
    text = json.dumps(row) if isinstance(row, dict) else row
    if layout == "plain":
        return f"{time_text} {text}\n"
    if "password=" in text:  # the runtime splits the line inside the secret
        return f"{time_text} stdout P {text[:-5]}\n{time_text} stdout F {text[-5:]}\n"
    return f"{time_text} stdout F {text}\n"


def fill_victoria(server, rows):
    for at, row in iter_timed_rows(rows):
        fields = row if isinstance(row, dict) else {"msg": row}
        other_fields = {name: str(value) for name, value in fields.items() if name != "msg"}
        server.push(at, fields["msg"], namespace="shop", **other_fields)
