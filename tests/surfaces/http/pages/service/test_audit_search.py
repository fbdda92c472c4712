"""The database selects audit records before they are formatted, and misses none whose shown text has the word."""

import csv
import re
import textwrap
from collections import defaultdict
from datetime import UTC, datetime

import pytest
from starlette.testclient import TestClient

from interlock.approvals.gate.decisions import Approver
from interlock.core.audit.search import AuditSelection, SearchWord, find_audit_records
from interlock.core.identity import Principal
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.store.tables import audit
from interlock.surfaces.http.pages.filters import MAX_SEARCH_LENGTH
from interlock.surfaces.mcp.caller import McpCaller
from interlock.surfaces.mcp.changes import RequestChangeTool
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.service.app import create_app
from tests.fakes.changing import ANA, BO, CY, bundle, sections
from tests.fakes.rolling_kube import RollingKube
from tests.support.demo_runtime import ask, opened

pytestmark = pytest.mark.system
ACQUIRER, LEDGER = (
    {"kind": "Deployment", "namespace": "shop", "name": name} for name in ("acquirer", "ledger")
)
STEPS = [
    {"action": "scale", "args": LEDGER | {"replicas": 4}},
    {"action": "rollout-restart", "args": LEDGER},
]
REQUESTS = (
    (CY, "rollout-undo", ACQUIRER | {"revision": 1}),
    (ANA, "rollout-undo", ACQUIRER | {"revision": 1}),
    (CY, "rollout-restart", LEDGER | {"name": "absent"}),
    (CY, "steps", {"steps": STEPS}),
)


@pytest.fixture
def runtime(tmp_path, store_url):
    with RollingKube() as kube:
        for name in ("acquirer", "ledger"):
            for tag in ("3.4.0", "3.6.0"):
                kube.deploy("shop", name, image=f"{name}:{tag}")
        settings = sections(kube.url, bundle(tmp_path / "policy"), steps=True) | {"store": {"url": store_url}}
        with opened(tmp_path, tmp_path / "cache", settings, replay=None) as runtime:
            changes = []
            tool = RequestChangeTool(lambda: runtime, lambda: runtime.approvals.change_client, changes.append)
            for person, action, args in REQUESTS:
                request = {"action": action, "args": args, "reason": "declines"}
                tool.call(McpCaller(Principal(person), alias=person), request, lambda _: None)
            signer = ResolvedPrincipal(Principal(BO), alias=BO, known=True)
            runtime.approvals.workflow.submit_decision(
                Approver(signer, datetime.now(UTC), "", "web"),
                changes[-1].id,
                changes[-1].digest,
                "deny",
                f"100%_sure that {CY} meant Straße Heron",
            )
            for question in ("is the Zürich walnut queue stuck?", "how do I rotate keys"):
                ask(runtime, question)
            yield runtime


def read_details_by_number(client, search=""):
    response = client.get("/audit/download", params={"format": "csv", "q": search})
    rows = list(csv.reader(response.text.splitlines(keepends=True)))[1:]
    return {row[0]: f"{row[3]} {row[5]} {row[8]}" for row in rows if row[2] != "audit.read"}


def test_every_shown_word_finds_its_records(runtime):
    app = create_app(runtime, ServeSettings()).app
    client = TestClient(app, base_url="http://localhost", client=("127.0.0.1", 1))
    details_by_number = read_details_by_number(client)
    words = set(re.findall(r"[^\W_]{3,}", re.sub(r"\w*\d\w*", "", " ".join(details_by_number.values()))))
    assert {"roll", "then", "Straße", "Heron", "Zürich", "walnut", "same"} <= words

    # A match needs every word of a search, so the words of the same records are searched together.
    assert not read_details_by_number(client, "walnut Heron")
    words_by_numbers = defaultdict(list)
    for word in sorted(words):
        numbers = frozenset(number for number, details in details_by_number.items() if word in details)
        words_by_numbers[numbers].append(word)
    for numbers, shared_words in words_by_numbers.items():
        for search in textwrap.wrap(" ".join(shared_words), MAX_SEARCH_LENGTH):
            assert numbers <= read_details_by_number(client, search).keys(), search


def test_the_database_leaves_out_other_changes_and_questions_also_beside_a_damaged_record(runtime):
    (last,) = runtime.audit.tail(1)
    with runtime.store.write() as connection:
        damaged_row = {"seq": last.seq + 1, "at": "", "kind": "x", "body": b"{", "hash": ""}
        connection.execute(audit.insert().values(**damaged_row, previous=last.hash))

    def list_kinds(word):
        records = find_audit_records(runtime.audit, AuditSelection(words=[SearchWord(word)]), 500)
        return [record.kind for record in records if record.kind.startswith(("change.", "question."))]

    assert list_kinds("walnut").count("question.answered") == 1
    assert list_kinds("walnut").count("change.request") == 2, "the joined and the refused one"
    assert list_kinds("heron").count("change.request") == 3
