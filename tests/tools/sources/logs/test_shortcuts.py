"""Each way around redacting every line gives the result of redacting every line."""

from __future__ import annotations

import json
import random
import re

import pytest

from interlock.core.clusters.log_redaction import redact_log
from interlock.core.redaction.rules import load_all_redaction_rules
from interlock.core.text.untrusted import Untrusted
from interlock.tools.analysis.sql.batches import mask_markers
from interlock.tools.analysis.sql.messages import Scan
from interlock.tools.analysis.sql.tables.log_columns import iter_log_rows
from interlock.tools.analysis.sql.tables.pod_rows import PodRowBuilder
from interlock.tools.sources.logs.backend import LogQuery
from interlock.tools.sources.logs.line_filter import RedactedLineFilter
from interlock.tools.sources.logs.line_redaction import replace_line_text
from interlock.tools.sources.logs.lines import parse_log_line
from interlock.tools.sources.logs.redacted_search import search_local_lines
from tests.support.hidden_examples import list_hidden_values
from tests.support.secret_logs import (
    REDACTION,
    REDACTOR,
    WORLDS,
    build_messages,
    list_document_rows,
    open_file_store,
    search_file,
)

MASK_MARKERS = REDACTION.hidden_values.build_marker_mask()
SECRET = WORLDS[0][0]
RESPELLED_ROWS = (
    r'{"msg":"\u0061bc\t503 1234 \/x","1234":1e3,"ratio":1.50,"tiny":0.00001,"zero":-0}',
    '{"2024":"a b","msg":"got 503","took":1E2 , "share":0.10,"a":{"b":[1,22,true]}}',
    '{"n":{"7":503},"88":[5,6],"msg":"up 12","user":"x ann@example.com","z":9}',
    '{"msg":"big","n":123456789012345678901234}',
    r'{"msg":"con\u200bnected"}',
    "WARN 50\x1b[0m3\x0b1234",
    "WARN card 4111 1111 1111 1111 003 declined",
    "INFO Server=tcp:DB.internal,1433;Database=ledger;User ID=app;Password=" + SECRET,
    json.dumps({"msg": "set", "value": SECRET[::-1], "name": "DB_PASSWORD"}),
)


def list_examples(seed):
    """List the examples of all rules and shapes, and the documents that only several lines reveal."""
    documents = ["\n".join(rows) for rows in list_document_rows("Zebra7Quartz91xWq5") if len(rows) < 50]
    return [*(example for example, _ in list_hidden_values(seed)), *documents]


def draw_regex(generator, text):
    """Draw a pattern that matches a part of the text, mostly without a word."""
    start = generator.randrange(len(text))
    atoms = []
    for sign in text[start : start + generator.randint(3, 9)]:
        classes = [name for name in (r"\d", r"\s", r"[\d.]", "[ =]") if re.match(name, sign)]
        atom = generator.choice([*classes, *[rf"\x{{{ord(sign):x}}}"] * 2])
        forms = ["@+", "@?", "@{1,2}", "(@|zz)", "(?:@)*", ".", r"(@|\W)", "[^~]", *"@" * 25]
        atoms.append(generator.choice(forms).replace("@", atom))
    return "".join(atoms)


@pytest.mark.system
@pytest.mark.parametrize("seed", [1, 2])
def test_a_scan_of_raw_bytes_finds_what_full_redaction_finds(tmp_path, seed):
    generator = random.Random(seed)
    examples = list_examples(seed)
    if seed % 2:
        examples = [json.dumps({"msg": "got 1", "body": example}) for example in examples]
    skipped_count = 0
    for number, example in enumerate([*examples, *build_messages(*WORLDS[0]), *RESPELLED_ROWS * 8]):
        store = open_file_store(tmp_path / str(number), [example])
        all_lines = search_local_lines(store.search, LogQuery(regex="^"), REDACTION).lines
        masked_lines = [replace_line_text(line, MASK_MARKERS(line.text)) for line in all_lines]
        shown_text = generator.choice([line.text for line in masked_lines if line.text])
        word = generator.choice(re.findall(r"\w+", shown_text) or ["absent"])
        for regex in (*(draw_regex(generator, text) for text in (shown_text, shown_text, example)), word):
            # No prefilter can be built for the second branch, and it matches nothing.
            full_result = search_file(store, LogQuery(regex=f"{regex}|.^"))
            assert search_file(store, LogQuery(regex=regex)) == full_result, (regex, example)
            line_filter = RedactedLineFilter(LogQuery(regex=regex), REDACTION)
            skipped_count += not line_filter.may_match(parse_log_line("INFO tick").to_log_line("", 0))
    assert skipped_count > 0.7 * 4 * number  # of four patterns for each example


WRAPPERS = {
    "dated": "2026-12-01 10:00:00,123 INFO {}".format,
    "container": "2026-12-01T10:00:00.1Z stdout F {}".format,
    "json": lambda row: json.dumps({"time": "2026-12-01T10:00:00Z", "msg": row}),
    "docker": lambda row: json.dumps({"log": f"{row}\n", "stream": "stdout", "time": "2026-12-01T10:00:00Z"}),
}


@pytest.mark.system
@pytest.mark.parametrize("wrapper", WRAPPERS)
def test_a_hit_hides_the_secrets_that_skipped_lines_name(tmp_path, wrapper):
    generator = random.Random(wrapper)
    hidden_count = 0
    differences = []
    for number, example in enumerate([*list_examples(1), 'login password="correct horse 9 staple"']):
        values = [example[span.start : span.end] for span in REDACTOR.clean(Untrusted(example)).spans]
        copies = [f"WARN retrying 77 {value} again" for value in values if "\n" not in value]
        parts = [example.split("\n"), ["INFO all is well"] * 6, copies][:: generator.choice([1, -1])]
        rows = [WRAPPERS[wrapper](row) for part in parts for row in part]
        store = open_file_store(tmp_path / str(number), rows)
        regex = generator.choice(["retrying", r"[g]\s[7][7]\s"])
        _, full_lines = search_file(store, LogQuery(regex=f"{regex}|.^"))
        _, lines = search_file(store, LogQuery(regex=regex))
        hidden_count += "<secret:copy" in str(full_lines)
        # The raw line can name a secret that its parsed form does not.
        for (_, text), (_, full_text) in zip(lines, full_lines, strict=True):
            differences += [example for value in values if value in text and value not in full_text]
    assert differences == []
    assert hidden_count > 20


@pytest.mark.system
@pytest.mark.parametrize("step", [1, -1])
def test_a_hit_learns_from_the_next_and_the_previous_block(tmp_path, step):
    rows = [f"INFO login password={SECRET}", *["INFO " + "well " * 1_200] * 200, f"WARN retrying {SECRET}"]
    store = open_file_store(tmp_path / "logs", rows[::step])
    assert search_file(store, LogQuery(text=f"retrying {SECRET[:4]}"))[1] == []


def build_block(generator, example):
    """Put an example among harmless lines, as itself or in a field. One line can hold a bare copy of its secret."""
    route = generator.choice(["/pay", "/pay", "/u/ann%40example.com", example.split()[-1][-14:]])
    texts = [
        json.dumps({"msg": "paid by ann@example.com", "route": "/pay", "user": {"id": 7}}),
        generator.choice([example, *(json.dumps({key: example, "n": 1}) for key in ("msg", "route"))]),
        generator.choice(
            [json.dumps({"msg": "paid", "value": route, "route": route}), f"paid route={route}"]
        ),
    ]
    return [f"2026-12-01T10:00:00Z {row}" for row in "\n".join(texts).split("\n")]


@pytest.mark.parametrize(
    ("column", "keys", "text"),
    [
        ("fields", ("route",), ""),
        ("fields", ("value", "user.id"), ""),
        ("fields", (), ""),
        ("message", (), "PAY"),
        ("message", (), "e"),
    ],
)
def test_the_rows_of_a_pod_are_those_of_full_redaction(column, keys, text):
    generator = random.Random(str((column, keys)))
    harmless_examples = [rule.counter for rule in load_all_redaction_rules()]
    odd_examples = [
        *RESPELLED_ROWS,
        "ssh ann@example.com",
        "\bann@example.com pay",
        "pay@example.com",
        "7",
        "{}",
    ]
    for example in (*list_examples(1), *harmless_examples, *odd_examples * 4):
        lines = build_block(generator, example)
        full_lines = list(PodRowBuilder(Scan(("ts", "message")), REDACTOR).iter_rows(iter(lines), {}))
        redacted_rows = [line.split(" ", 1)[1] for line in redact_log("\n".join(lines), REDACTOR).split("\n")]
        assert "\n".join(message for _, message in full_lines) == "\n".join(
            row.rstrip("\r") for row in redacted_rows
        )
        full_lines = [line for line in full_lines if text.lower() in mask_markers(line[1]).lower()]
        expected_rows = list(iter_log_rows(("ts", column), full_lines, {}))
        for row in expected_rows if keys else ():
            row[1] = {key: row[1].get(key) for key in keys}
        builder = PodRowBuilder(Scan(("ts", column), json_keys=keys), REDACTOR, text, sample_lines=0)
        assert list(map(list, builder.iter_rows(iter(lines), {}))) == expected_rows, lines


@pytest.mark.system
@pytest.mark.parametrize("secret", ["Rb8wTn4JcD65", "correct horse 9 staple"])
def test_among_many_hits_a_copy_is_neither_shown_nor_counted(tmp_path, secret):
    rows = ["WARN retrying 77 with nothing", *["INFO all is well" + " and so on" * 30] * 20] * 300
    rows += [f'INFO login password="{secret}"', *["INFO all is well"] * 9, f"WARN retrying 77 with {secret}"]
    store = open_file_store(tmp_path / "log", [*rows, "WARN retrying 77 with nothing"])
    for regex, limit in (("retrying", 2), (r"\s7[7]\s", 2), (r"with (nothing|Rb8w|\x00$)", 1)):
        result = search_file(store, LogQuery(regex=regex, limit=limit))
        assert result == search_file(
            store, LogQuery(regex=f"{regex}|.^", limit=limit, redacts_every_line=True)
        )
        assert secret not in str(result)
    assert result[0].total == 301


@pytest.mark.parametrize("max_message_length", [0, 300])
@pytest.mark.parametrize("level", ["info", "warn"])
@pytest.mark.parametrize("hit", ["WARN retrying {} now", "WARN retrying\nCaused by: LoginError: bad {} here"])
def test_a_search_by_level_hides_the_secrets_of_other_levels(tmp_path, hit, level, max_message_length):
    rows = [f"DEBUG login password={SECRET}", *["DEBUG all is well"] * 25, *hit.format(SECRET).split("\n")]
    store = open_file_store(tmp_path / "log", rows)
    page, lines = search_file(store, LogQuery(level=level, max_message_length=max_message_length))
    assert page.total == 1
    assert SECRET not in str(lines)
