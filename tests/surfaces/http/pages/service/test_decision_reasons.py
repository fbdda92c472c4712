"""A decision's reason is in the verified chain, and erasure still works."""

import hashlib
import json
from dataclasses import replace

import pytest
from sqlalchemy import delete, select, update

from interlock.core.audit.chain import encode_record_content, link
from interlock.core.audit.formats import format_audit_record
from interlock.core.audit.reasons import REASON_DIGEST_FIELD, add_reason
from interlock.core.store.tables import decision
from tests.support.command_line import interlock  # noqa: F401 - a fixture
from tests.support.split_services import CHANGES, open_split

pytestmark = pytest.mark.system
ACCESS = {"request": ["dev"], "approve": ["sre"], "operate": ["sre"]}
REASON = "Bö checked <this>\nwith | the = bank"


@pytest.fixture
def split(serve, tmp_path):
    with open_split(serve, tmp_path, ACCESS, ACCESS) as services:
        yield services


def decide(split, verdict="approve", reason=REASON):
    change = split.request(split.bearer("ana", "dev"))
    body = {"digest": change["digest"], "verdict": verdict, "reason": reason}
    path = f"{CHANGES}/{change['id']}/decisions"
    split.desk.post(path, json=body, headers=split.bearer("bo", "sre")).raise_for_status()
    return change


def read_audit_page(split):
    with split.chat.client(headers=split.bearer("cy", "sre")) as client:
        return client.get("/audit", params={"verify": "true"}).text


def run_audit_command(split, interlock, monkeypatch, *arguments):  # noqa: F811
    monkeypatch.setenv("INTERLOCK_STATE_DIR", str(split.chat.runtime.state_dir))
    return interlock("audit", *arguments)


def test_the_export_proves_the_reason_until_its_writer_is_forgotten(split, interlock, monkeypatch):  # noqa: F811
    decide(split)
    export = run_audit_command(split, interlock, monkeypatch, "export").out
    [line] = [line for line in map(json.loads, export.splitlines()) if "reason" in line]
    content = encode_record_content(line["seq"], line["at"], line["kind"], line["body"])
    assert link(line["previous"], content) == line["hash"]
    salted_text = line["reason"]["salt"] + REASON
    assert hashlib.sha256(salted_text.encode()).hexdigest() == line["body"][REASON_DIGEST_FIELD]
    assert line["reason"]["text"] == REASON
    for arguments in (["export", "--format", "ocsf"], ["export", "--format", "cef"], ["tail"]):
        assert (
            "the " in run_audit_command(split, interlock, monkeypatch, *arguments).out.partition("checked")[2]
        )
    assert run_audit_command(split, interlock, monkeypatch, "forget", "oidc:bo", "--yes").code == 0
    export = run_audit_command(split, interlock, monkeypatch, "export", "--names").out
    assert "checked" not in export and line["reason"]["salt"] not in export
    assert run_audit_command(split, interlock, monkeypatch, "verify").code == 0
    page = read_audit_page(split)
    assert "is intact" in page and "checked" not in page


@pytest.mark.parametrize(
    ("verdict", "reason", "is_deleted"),
    [("approve", "checked", False), ("deny", "no", False), ("approve", "a", True)],
)
def test_verification_fails_if_a_reason_is_edited(split, verdict, reason, is_deleted):
    decide(split, verdict, reason)
    page = read_audit_page(split)
    assert "is intact" in page and f"reason: {reason}" in page
    with split.chat.runtime.store.write() as connection:
        body = json.loads(connection.scalar(select(decision.c.body))) | {"reason": "forged"}
        edit = update(decision).values(body=json.dumps(body).encode())
        connection.execute(delete(decision) if is_deleted else edit)
    page = read_audit_page(split)
    assert "was changed or deleted" in page and "is intact" not in page and "forged" not in page
    assert is_deleted or "the stored reason was changed" in page


def test_an_older_reason_is_shown_as_not_covered(split):
    change = decide(split)
    runtime = split.chat.runtime
    fields = {"change": change["id"], "digest": change["digest"], "by": "oidc:bo"}
    old_record = runtime.audit.append("change.approve", fields)
    record = add_reason(runtime.store, old_record, runtime.audit.names())
    assert json.loads(format_audit_record(record, "jsonl"))["reason"] == {
        "text": REASON,
        "salt": "",
        "covered": False,
    }
    assert replace(record, reason=None) == old_record
    assert read_audit_page(split).count("reason (not covered by the audit log): Bö") == 1
