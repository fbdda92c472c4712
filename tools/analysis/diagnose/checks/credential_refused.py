"""Tokens and keys that a peer no longer takes: expired, revoked, or answered with 401.

Detects: expired-token messages, rights that a cloud or store denies, and 401 answers to the workload's own calls, with the peer. A renewal does not count, nor
does the refused token of a client of the program, whose line names no peer.
Source: RFC 6750, `invalid_token`; RFC 9110, 401 Unauthorized; RFC 4954, reply 535; MQTT 3.1.1, CONNACK; AWS error ExpiredToken.
Severity: critical
Fix: renew the credential, and restart what still has the old one.
Example: https://api.parcel.test/v2/labels answered 401: access token expired at 2026-01-02T10:00:00Z.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.text.linear_regex import Match, compile_linear
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.checks import (
    address_not_allowed,
    client_secret_refused,
    credit_used_up,
)
from interlock.tools.analysis.diagnose.findings.changed_secrets import (
    add_changed_secret_detail,
    suggest_restart_for_changed_secret,
)
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Brief, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom
from interlock.tools.sources.logs.hosts import extract_called_host_and_port

_SMTP_LOGIN_REFUSED_REGEX = (
    r"\b535[ -](?:5\.7\.\d )?(?:Error: )?(?:Authentication|Username and Password)[\w ]{0,30}"
)
MQTT_LOGIN_REFUSED_REGEX = r"Connection Refused: (?:not authori[sz]ed|bad user ?name or password)"
"""Matches the CONNACK return codes 4 and 5, which mean that the broker was reached and refuses the login."""
PATTERN = compile_linear(
    r"\b(?:\w+ )?(?:token|credentials?|api[ _-]?key|secret|session|signature)(?: included in the request)?[ _-](?:has |have |is |are )?(?:been )?"
    r"(?:expired|revoked)(?: (?:at|on|since) [\w:.+-]{8,40})?"
    r"|\b(?:invalid|expired|revoked)[ _-](?:access[ _-]|api[ _-])?(?:token|key|credentials?)\b"
    r"|\b(?:answered|answers|returned|returns|responded|got|received|replied)(?: with)?(?: an?)?(?: HTTP)?(?: error)? 401\b"
    r"|\bExpiredToken\w*|\bTokenExpired\w*|\bjwt expired|\binvalid_token\b|\bWRONGPASS\b.{0,60}|\bNOAUTH\b.{0,30}|\bAuthenticationError: (?:Authentication required|invalid (?:username-)?password\b.{0,40})|\(AccessDenied\w*\)(?: when calling the \w+ operation)?|\bdoes not have [\w.]{3,80} access\b"
    rf"|{_SMTP_LOGIN_REFUSED_REGEX}|{MQTT_LOGIN_REFUSED_REGEX}"
    r"|\bis not authorized to perform:? [\w:]{3,80}|\b401 Unauthorized\b|\bstatus(?: ?code)?[\"']?[:= ]{1,3}401\b",
    ignore_case=True,
)
_FAILURE_PATTERN = compile_linear(
    r"fail|refus|reject|denied|cannot|can't|could not|unable|\bnot \w+ed\b", ignore_case=True
)
_OWN_CREDENTIAL_PATTERN = compile_linear(
    r"ExpiredToken|token included in the request|invalid_grant|WRONGPASS|NOAUTH|AuthenticationError: |\(AccessDenied|does not have [\w.]+ access|not authorized to perform"
    rf"|{_SMTP_LOGIN_REFUSED_REGEX}|{MQTT_LOGIN_REFUSED_REGEX}"
    r"|\berr(?:or)?\"?[=:]\s?\"[^\"]{0,300}\b401 Unauthorized",
    ignore_case=True,
)
"""Matches errors that only an API client logs about its own token or request.

Such a line does not have to name a peer.
"""
_RESPONDER_PATTERN = compile_linear(
    r"\b([a-z][\w.-]{2,60}) (?:answered|answers|returned|returns|responded|replied|refused|refuses|rejected|rejects)\b"
)
_NAMED_SERVER_PATTERN = compile_linear(
    r"\b((?:[a-z][\w-]{3,40}) (?:server|service|(?i:api)|provider|gateway)) (?:says|said|answered|answers|returned|returns|responded|replied|refused|refuses|rejected|rejects)\b"
)
"""Matches lines such as `license server answered 401`, where the word before `server` identifies the peer."""
_NON_PEER_WORDS = frozenset(
    [
        "request",
        "connection",
        "client",
        "server",
        "call",
        "login",
        "which",
        "token",
        "user",
        "session",
        "password",
        "upstream",
        "and",
        "it",
        "was",
        "were",
        "been",
    ]
)
_NO_PASSWORD_PATTERN = compile_linear(r"NOAUTH|Authentication required")
_RENEWAL_PATTERN = compile_linear(r"renew(?:ed|ing|s)\b|will renew|refresh(?:ed|ing)|rotat", ignore_case=True)


def _extract_refusing_peer(line: WorkloadLogLine, _match: Match) -> str | None:
    if _RENEWAL_PATTERN.search(line.text) or not (line.warns or _FAILURE_PATTERN.search(line.text)):
        return None
    if any(
        check_module.REFUSAL.search(line.text)
        for check_module in (address_not_allowed, client_secret_refused, credit_used_up)
    ):
        return None
    if server_match := _NAMED_SERVER_PATTERN.search(line.text):
        return server_match[1]
    responder_match = next(
        (
            candidate_match
            for candidate_match in _RESPONDER_PATTERN.finditer(line.text)
            if candidate_match[1] not in _NON_PEER_WORDS
        ),
        None,
    )
    return (
        (responder_match[1] if responder_match else "")
        or extract_called_host_and_port(line.text)[0]
        or ("" if _OWN_CREDENTIAL_PATTERN.search(line.text) else None)
    )


def find_refused_credentials(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each pair of a workload and a peer that refuses the workload's credential."""
    for group in group_matching_log_lines(context, PATTERN, _extract_refusing_peer):
        # A phrase with "expired" is more informative than a bare 401 in the same line.
        error_text = max(
            (match[0] for match in PATTERN.finditer(group.sample.text)), key=lambda phrase: "xpired" in phrase
        )
        headline_prefix = (
            f"{group.key} refuses the credential of {group.subject}"
            if group.key
            else f"The credential of {group.subject} is refused"
        )
        facts = {"host": group.key, "why": error_text}
        finding = build_log_finding(
            context,
            "credential_refused",
            "configuration_error",
            group,
            f"{headline_prefix}: {error_text}",
            PATTERN,
            facts=facts,
        )
        yield add_changed_secret_detail(context, finding)


def build_refused_credential_brief(finding: Finding) -> Brief:
    peer = finding.facts["host"]
    if _NO_PASSWORD_PATTERN.search(finding.facts["why"]):
        problem = f"sends no password, and {peer or 'a peer'} asks for one: {finding.facts['why']}"
        return Brief(problem, f"give {finding.workload.name} the password", remedy=RemedyKind.FIX_CONFIG)
    problem = f"has a credential that {peer or 'a peer'} refuses: {finding.facts['why']}"
    if step := suggest_restart_for_changed_secret(finding):
        return Brief(problem, step, remedy=RemedyKind.RESTART)
    return Brief(problem, "renew the credential")


CHECK = Check(
    find_refused_credentials,
    build_refused_credential_brief,
    symptom=Symptom.REFUSED,
    remedy=RemedyKind.RENEW_CREDENTIAL,
    traits=Trait.LOGGED,
)
