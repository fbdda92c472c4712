"""Providers that refuse an account: who, why and what helps; and the lines that only look so."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.log_examples import WORK, find_log_findings
from tests.tools.analysis.diagnose.diagnosing import Diagnose
from tests.tools.analysis.diagnose.incident_examples import POD
from tests.tools.analysis.diagnose.scenarios import APP, NS, H, two_nodes

NO_CREDIT = '{"level":50,"provider":"textbird","status":402,"code":"insufficient_credit","reply":"Account balance is too low","msg":"text not sent"}'
QUOTA = 'ERROR GET https://api.maps.test/v3: 429 Too Many Requests {"error":"daily_quota_exceeded"}'
REFUSED = (
    ("credit_used_up", NO_CREDIT, 'by textbird for lack of credit: "Account balance is too low"'),
    ("credit_used_up", "openai.RateLimitError: Error code: 429 - {'error': {'message': 'You exceeded your current quota, please check your plan and billing details.', 'type': 'insufficient_quota'}}", 'by openai for lack of credit: "You exceeded'),
    ("credit_used_up", "ERROR Error code: 400 - {'message': 'Your credit balance is too low to access the Anthropic API.'}", "by Anthropic"),
    ("credit_used_up", "requests.exceptions.HTTPError: 402 Client Error: Payment Required for url: https://api.sms.test/v1", "by api.sms.test"),
    ("credit_used_up", "ERROR 402 Payment Required, see https://help.sms.test/billing", "by a provider"),
    ("quota_used_up", QUOTA, "quota at api.maps.test"),
    ("quota_used_up", "ERROR 429 RESOURCE_EXHAUSTED: You exceeded your current quota, please check your plan and billing details", "quota"),
    ("quota_used_up", 'WARNING no forecast: {"error":"quota_exceeded","limit":"2000 calls per day"}', "2000 calls per day"),
    ("api_retired", 'ERROR `POST https://api.parcel.test/v1/x` resulted in a `410 Gone` response: {"detail":"API v1 was switched off, use /v2"}', "use /v2"),
    ("address_not_allowed", "[08:29:01 ERR] Cannot open server 'ledger' requested by the login. Client with IP address '198.51.100.87' is not allowed to access the server.", "198.51.100.87"),
    ("client_secret_refused", "Microsoft.IdentityModel.ProtocolException: error: 'invalid_client', error_description: 'AADSTS7000222: The provided client secret keys for app '6f1d' are expired. Visit https://aka.ms/NewClientSecret", 'Microsoft refuses: "AADSTS7000222'),
    ("host_key_changed", "paramiko.ssh_exception.BadHostKeyException: Host key for server 'sftp.bank.test' does not match", "key of sftp.bank.test"),
)  # fmt: skip
ALIKE = (
    'WARN "POST /v1/send HTTP/1.1" 402 insufficient_credit',
    '{"level":"warn","path":"/v1/send","status":402,"code":"insufficient_credit"}',
    '{"level":"warn","path":"/v1/maps","status":429,"error":"quota_exceeded"}',
    "ERROR provider=stripe 402 Payment Required: Your card has insufficient funds",
    "WARN transfer 17 rejected: insufficient balance",
    "ERROR write /data/429.bin: disk quota exceeded",
    "WARN POST https://push.browser.test/17: 410 Gone, the subscription is no longer available",
)


@pytest.mark.parametrize(("check", "line", "words"), REFUSED, ids=[line[:40] for _, line, _ in REFUSED])
def test_a_refusal_has_one_explanation_with_provider_and_reason(check: str, line: str, words: str) -> None:
    (finding,) = find_log_findings(line, line, line)
    assert finding.check == check
    assert words in finding.facts["what"]


@pytest.mark.parametrize("line", ALIKE)
def test_what_a_workload_tells_its_own_clients_is_no_refusal(line: str) -> None:
    assert not {finding.check for finding in find_log_findings(line, line, line)} & {
        check for check, *_ in REFUSED
    }


def test_a_used_up_quota_now_and_then_among_successes_is_no_trouble() -> None:
    assert not find_log_findings(*(QUOTA if place % 40 == 0 else WORK for place in range(200)))


@pytest.mark.parametrize(
    ("last", "later", "holds"),
    [(25, "INFO mail sent", True), (25, "INFO text sent by textbird", False), (120, "INFO mail sent", False)],
)
def test_rare_calls_stay_refused_until_one_goes_well_or_the_next_is_overdue(
    diagnose: Diagnose, tmp_path: Path, last: int, later: str, holds: bool
) -> None:
    d = two_nodes().well(APP, NS, H, "aaaaa")
    d.deployment(APP, NS, 1, 1)
    d.log(NS, POD, *((last + before, NO_CREDIT) for before in (50, 25, 0)), (1, later))
    told = diagnose(d.write(tmp_path / "credit"), namespace=NS, name=APP)
    assert (told.verdict["state"] == "active") is holds
    assert ("top up the account at textbird" in told.data["brief"]) is holds
