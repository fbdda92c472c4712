"""Verifies an export in JSON lines without the database.

It proves that the records form one chain from the first on, and that each reason is the recorded one. It cannot
prove that this is the installation's chain, or its whole length: for that, compare the last hash with the log's.
"""

from __future__ import annotations

import json
from collections.abc import Iterable

from interlock.core.audit.chain import GENESIS, Reason, Verification, encode_record_content, link
from interlock.core.audit.reasons import REASON_DIGEST_FIELD, SALT_LENGTH, compute_reason_digest
from interlock.core.errors import BadInput

EXTRACT_FIELD = "extract"


def verify_export(lines: Iterable[bytes]) -> Verification:
    """Raises BadInput for an extract, which has no chain."""
    record_count, head = 0, GENESIS
    for line in lines:
        try:
            head = _verify_line(line, record_count + 1, head)
        except ValueError, KeyError, TypeError, RecursionError:
            problem = f"record {record_count + 1} is missing, or differs from what was recorded"
            return Verification(record_count, head, broken_at=record_count + 1, problem=problem)
        record_count += 1
    if not record_count:
        raise BadInput("the file has no records")
    return Verification(record_count, head)


def _verify_line(line: bytes, seq: int, previous_hash: str) -> str:
    """Return the record's hash. Raises ValueError if it does not hold."""
    record = json.loads(line)
    if EXTRACT_FIELD in record:
        raise BadInput("this file is an extract, which cannot be verified", hint="download the whole log")
    content = encode_record_content(record["seq"], record["at"], record["kind"], record["body"])
    if (record["seq"], record["previous"], record["hash"]) != (
        seq,
        previous_hash,
        link(previous_hash, content),
    ):
        raise ValueError
    if "reason" in record and REASON_DIGEST_FIELD in record["body"]:
        reason = Reason(record["reason"]["text"], record["reason"]["salt"])
        if (
            len(reason.salt) != SALT_LENGTH
            or compute_reason_digest(reason) != record["body"][REASON_DIGEST_FIELD]
        ):
            raise ValueError
    return str(record["hash"])
