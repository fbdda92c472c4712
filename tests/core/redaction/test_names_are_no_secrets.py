"""Names of things stay readable, and the credentials that look like them do not."""

from __future__ import annotations

import pytest

from interlock.core.redaction import Redactor

RANDOM = "e93facc04764012d" + "7bfb002500d5d1a6"


@pytest.mark.parametrize(
    "text",
    [
        'event_routing_key = "payment.captured.v2"',
        "csc: Scheduler",
        "SIGNING_KEY_ID = k-2026-09",
        f"api_key_id: {RANDOM}",
        f"- name: SIGNING_KEY_ID\n  value: {RANDOM}",
        f"SIGNING_KEY_IDS={RANDOM},{RANDOM}",
        f"JWT_SIGNING_KEY_IDS={RANDOM}",
        f"signingKeyIdPrevious: {RANDOM}",
        "abfss://features@mlstore01.dfs.core.windows.net/daily",
        "path=wasbs://raw@account.blob.core.windows.net/a",
    ],
)
def test_a_name_is_shown(text):
    assert Redactor().clean_text(text) == text


@pytest.mark.parametrize(
    ("text", "secret"),
    [
        (f"routing_key: {RANDOM}", RANDOM),
        (f"SIGNING_KEY: {RANDOM}", RANDOM),
        (f"AWS_SECRET_KEY_ID={RANDOM}", RANDOM),
        (f"API_KEY_ID=k7:{RANDOM}", RANDOM),
        (f"MAPS_KEY_ID=k7.{RANDOM}", RANDOM),
        (f'API_KEY_ID="k7 {RANDOM}"', RANDOM),
        ("csc: x737x", "x737x"),
        ("CSC_KEY_PASSWORD=walrus", "walrus"),
        ("aws_access_key_id=short-id-1", "short-id-1"),
        ("smtp://jane.doe@example.org", "jane.doe"),
    ],
)
def test_a_credential_under_such_a_name_is_hidden(text, secret):
    assert secret not in Redactor().clean_text(text)
