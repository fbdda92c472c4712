"""Redacting many records at once gives each what it gets alone."""

from __future__ import annotations

import copy
import random
import uuid

import pytest

from interlock.core.clusters.log_redaction import redact_limited_log
from interlock.core.clusters.reader import is_log_cut
from interlock.core.clusters.record_redaction import get_text_fields, redact_records, redact_text_groups
from interlock.core.redaction import Redactor

REDACTOR = Redactor(marker_key=b"k" * 32).copy_for_origin("live")
PASSWORD = "Xk3vPq9LmZ27"
CARD = "4111111111111111"
KEY_LINE = "MIIEowIBAAKCAQEAu1SU1LfVLPHCozMxH2Mo4lgOEePzNm0tRgeLezV6ffAt0gun"
KEY_BEGIN = "-----BEGIN " + "RSA PRIVATE KEY-----"
RARE_TEXTS = (
    PASSWORD,
    CARD,
    KEY_LINE,
    KEY_BEGIN,
    f"{KEY_BEGIN}\n{KEY_LINE}",
    f"password={PASSWORD}",
    f"--password={PASSWORD}",
    "--password",
    f"postgres://app:{PASSWORD}@db:5432/shop",
    f'{{"name": "DB_PASSWORD", "value": "{PASSWORD}"',
    f"kind: Secret\ndata:\n  key: {PASSWORD}",
    "kind: Secret",
    "{{ if .Values",
    "}}",
    "ana@corp.example",
    "zero\u200bwidth",
    "<secret:password>",
)


def draw_text(generator, usual_text):
    return generator.choice(RARE_TEXTS) if generator.random() < 0.06 else usual_text


def draw_pod(generator):
    workload = generator.choice(("api", "web"))
    container = {
        "name": workload,
        "args": [draw_text(generator, "--verbose"), draw_text(generator, "serve")],
        "env": [{"name": generator.choice(("DB_PASSWORD", "MODE")), "value": draw_text(generator, PASSWORD)}],
        "volumeMounts": [{"name": draw_text(generator, f"data-{generator.randrange(99)}")}],
    }
    tags = {
        "app": workload,
        f"corp.example/{draw_text(generator, 'note')}": draw_text(generator, str(generator.randrange(99))),
        "corp.example/password": draw_text(generator, "true"),
    }
    metadata = {
        "name": draw_text(generator, f"{workload}-{generator.randrange(999)}"),
        "uid": str(uuid.UUID(int=generator.getrandbits(128))),
        "resourceVersion": str(generator.randrange(10**11)),
        "creationTimestamp": f"2026-03-02T10:{generator.randrange(60):02}:00Z",
        "annotations": tags,
    }
    container_status = {
        "containerID": f"containerd://{generator.getrandbits(256):064x}",
        "restartCount": int(CARD) if generator.random() < 0.03 else 0,
        "state": {"terminated": {"message": draw_text(generator, "done")}},
    }
    status = {"podIP": f"10.0.0.{generator.randrange(255)}", "containerStatuses": [container_status]}
    return {"kind": "Pod", "metadata": metadata, "spec": {"containers": [container]}, "status": status}


def draw_event(generator):
    return {
        "kind": "Event",
        "metadata": {"name": f"api.{generator.randrange(999)}"},
        "involvedObject": {"name": draw_text(generator, "api")},
        "reason": draw_text(generator, "Failed"),
        "message": generator.choice(RARE_TEXTS),
    }


@pytest.mark.parametrize("seed", range(4))
@pytest.mark.parametrize(("resource", "draw_record"), [("pods", draw_pod), ("events", draw_event)])
def test_a_record_is_redacted_as_it_is_alone(resource, draw_record, seed):
    generator = random.Random(seed)
    records = [draw_record(generator) for _ in range(60)]
    originals = copy.deepcopy(records)

    redacted_records = redact_records(records, get_text_fields(resource), REDACTOR)

    assert redacted_records == [REDACTOR.clean_value(record)[0] for record in records]
    assert redacted_records != records
    assert records == originals


@pytest.mark.parametrize("seed", range(3))
def test_an_earlier_redaction_changes_no_later_one(seed):
    generator = random.Random(seed)
    records = [draw_record(generator) for draw_record in (draw_pod, draw_event) * 20]
    redactors = [REDACTOR, REDACTOR.copy_with_pii(()), REDACTOR.copy_with_known_secrets(["--verbose"])]
    for redactor in generator.sample(redactors * 2, 6):
        generator.choice(records)["metadata"]["name"] = generator.choice(RARE_TEXTS)
        redacted_records = redact_records(records, get_text_fields("pods"), redactor)
        assert redacted_records == [redactor.clean_value(record)[0] for record in records]


@pytest.mark.parametrize("seed", range(3))
def test_a_group_of_texts_is_redacted_as_it_is_alone(seed):
    generator = random.Random(seed)
    groups = [generator.sample((*RARE_TEXTS, "a: b", "c: d"), generator.randrange(4)) for _ in range(60)]
    assert redact_text_groups(groups, REDACTOR) == [REDACTOR.clean_value(group)[0] for group in groups]


def test_a_log_keeps_its_lines_and_timestamps():
    messages = ["start", KEY_BEGIN, KEY_LINE, KEY_LINE, "", f"password={PASSWORD}"]
    timestamps = [f"2026-03-02T10:00:0{second}.123456789Z" for second in range(len(messages))]
    log_text = "".join(
        f"{timestamp} {message}\n" for timestamp, message in zip(timestamps, messages, strict=True)
    )

    redacted_log = redact_limited_log(log_text, 10_000, REDACTOR)

    assert [line.partition(" ")[0] for line in redacted_log.splitlines()] == timestamps
    assert KEY_LINE not in redacted_log
    assert PASSWORD not in redacted_log
    assert not is_log_cut(redacted_log, 10_000)


@pytest.mark.parametrize("first_line", ["", "start\n", "x " * 9_000], ids=["alone", "second", "long"])
def test_no_byte_limit_shows_a_part_of_a_card_number(first_line):
    log_text = f"{first_line}declined {CARD} twice\n"
    for limit_bytes in range(len(first_line) + 1, len(log_text)):
        redacted_log = redact_limited_log(log_text[:limit_bytes], limit_bytes, REDACTOR)
        assert "41" not in redacted_log
        assert is_log_cut(redacted_log, limit_bytes)
        assert redacted_log[:5] == first_line[:5]


def test_a_log_that_its_markers_make_longer_is_not_cut():
    redacted_log = redact_limited_log(f"password={PASSWORD}\n", 30, REDACTOR)
    assert len(redacted_log) > 30
    assert not is_log_cut(redacted_log, 30)
