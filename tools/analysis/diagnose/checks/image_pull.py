"""Images that cannot be pulled.

Detects: `state.waiting.reason` ErrImagePull, ImagePullBackOff, InvalidImageName, ErrImageNeverPull, and `Failed` events;
tells a missing tag, another platform, missing rights and an unreachable registry apart.
Source: Kubernetes docs, "Images", ImagePullBackOff; OCI distribution spec error codes MANIFEST_UNKNOWN, UNAUTHORIZED.
Severity: critical
Fix: correct the image name, or give the pod a pull secret.
Example: Failed to pull image "shop/api:v9": manifest unknown.
Elsewhere: k8sgpt pod.go; Popeye container_status.go (202).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import Pattern, compile_linear, compile_whole_word_pattern
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.event_state import classify_signal_state
from interlock.tools.analysis.diagnose.findings.phrases import (
    excerpt_text_around_match,
    quote_excerpt,
)
from interlock.tools.analysis.diagnose.findings.timeline_entries import build_first_signal_timeline_entry
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.signals import Signal
from interlock.tools.analysis.diagnose.model import Brief, Category, Finding, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_WAITING_REASON_PATTERN = compile_linear(
    r"\b(ErrImagePull|ImagePullBackOff|InvalidImageName|ErrImageNeverPull|RegistryUnavailable)\b"
)
_PULL_FAILED_PATTERN = compile_whole_word_pattern(
    r"Failed to pull image|Back-off pulling image|couldn't parse image|failed to resolve reference"
    r"|ImagePullBackOff|ErrImagePull|InvalidImageName|manifest unknown|manifest for \S+ not found",
)
_IMAGE_NAME_PATTERN = compile_linear(
    r"\bimage \"?([\w./:@-]+[\w])\"?|manifest for ([\w./:@-]+)", ignore_case=True
)
# The first match wins, so the most specific patterns come first.
_FAILURE_CAUSE_PATTERNS: tuple[tuple[str, Category, Pattern], ...] = (
    ("platform", "configuration_error", compile_whole_word_pattern(r"no match for platform in manifest|no matching manifest for")),
    ("denied", "configuration_error", compile_whole_word_pattern(
        r"unauthorized|authentication required|access denied|denied|403 Forbidden|401|no basic auth|authorization failed")),
    ("missing", "configuration_error", compile_whole_word_pattern(
        r"manifest[ _]unknown|manifest for \S+ not found|not found|does not exist|NotFound|no such manifest")),
    ("invalid", "configuration_error", compile_whole_word_pattern(r"InvalidImageName|parse image|invalid reference")),
    ("limited", "dependency_failure", compile_whole_word_pattern(r"toomanyrequests|rate limit|429")),
    ("unreachable", "dependency_failure", compile_whole_word_pattern(
        r"no such host|timeout|timed out|connection refused|no route|unreachable|TLS handshake|5\d\d (Internal|Bad|Service)|x509|EOF")),
)  # fmt: skip

_DNS_FAILURE_PATTERN = compile_whole_word_pattern(r"no such host|server misbehaving|name resolution")
_NEXT_ATTEMPT_SEPARATOR = ", failed to pull and unpack image"
"""The text with which the kubelet joins the errors of its pull attempts.

The last attempt is anonymous, so its 401 does not show the cause.
"""
_EXPLANATION_BY_CAUSE = {
    "platform": ": it is not built for the platform of the node",
    "denied": ": the registry refuses access",
    "missing": ": it does not exist in the registry",
    "invalid": ": the name is invalid",
    "limited": ": the registry limits the rate",
    "unreachable": ": the registry cannot be reached",
}
_NEXT_STEP_BY_CAUSE = {
    "platform": "build the image for the architecture and operating system of its nodes",
    "denied": "give the pods a pull secret that may read the image",
    "missing": "correct the image tag or push the image",
    "invalid": "correct the image name",
    "limited": "pull with an account or from a mirror",
    "unreachable": "restore the way to the registry",
}


def find_image_pull_failures(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each pod that has failed to pull an image."""
    signals_by_pod: dict[ObjectRef, list[Signal]] = {}
    for signal in context.signals:
        if signal.subject.kind == "Pod" and _PULL_FAILED_PATTERN.search(signal.reason_and_text):
            signals_by_pod.setdefault(signal.subject, []).append(signal)
    for ref, signals in signals_by_pod.items():
        yield _build_image_pull_finding(context, ref, signals)


def _build_image_pull_finding(
    context: DiagnosisContext, pod_ref: ObjectRef, signals: list[Signal]
) -> Finding:
    pod = context.pod_by_ref.get(pod_ref)
    containers = pod.containers if pod else ()
    waiting_container = next(
        (container for container in containers if _WAITING_REASON_PATTERN.search(container.waiting)), None
    )
    reason_matches = (_WAITING_REASON_PATTERN.search(signal.reason_and_text) for signal in signals)
    reported_reason = next((match[1] for match in reason_matches if match), "ErrImagePull")
    reason = waiting_container.waiting if waiting_container else reported_reason
    image = (waiting_container.image if waiting_container else "") or _extract_image_name(signals)
    # If several images cannot be pulled, use the cause for the image that the finding names.
    cause, category, cause_signal = _classify_pull_failure(
        [signal for signal in signals if image in signal.text] or signals
    )
    last_failure_at = max((signal.last_seen for signal in signals if signal.last_seen), default=None)
    state = "active" if waiting_container else classify_signal_state(context, signals)
    text = f"{pod_ref} cannot pull image {image}: {reason}"
    evidence_calls = (build_get_object_call(pod_ref),) if waiting_container else (signals[0].evidence_call,)
    details: tuple[Statement, ...] = ()
    if cause_signal:
        quote = quote_excerpt(excerpt_text_around_match(cause_signal.text, _PULL_FAILED_PATTERN, 160))
        details = (Statement.from_quoted_message(pod_ref, quote, (cause_signal.evidence_call,)),)
    return Finding(
        "image_pull", category, pod_ref, signals[0].workload, Statement(text, evidence_calls), state,
        since=min((signal.first_seen for signal in signals if signal.first_seen), default=None), until=last_failure_at if state == "recovered" else None, details=details,
        moments=build_first_signal_timeline_entry(signals),
        facts={"image": image, "why": cause, "reason": reason, "hash": pod.template_hash if pod else "", "key": image,
               "unresolved": "yes" if cause == "unreachable" and cause_signal and _DNS_FAILURE_PATTERN.search(cause_signal.text) else ""},
    )  # fmt: skip


def _extract_image_name(signals: list[Signal]) -> str:
    return next(
        (match[1] or match[2] for signal in signals if (match := _IMAGE_NAME_PATTERN.search(signal.text))), ""
    )


def _classify_pull_failure(signals: list[Signal]) -> tuple[str, Category, Signal | None]:
    for cause, category, pattern in _FAILURE_CAUSE_PATTERNS:
        for signal in signals:
            if pattern.search(signal.text.partition(_NEXT_ATTEMPT_SEPARATOR)[0]):
                return cause, category, signal
    return "", "configuration_error", next((candidate for candidate in signals if candidate.text), None)


def build_image_pull_brief(finding: Finding) -> Brief:
    """Return the summary and next step that fit the cause of the pull failure."""
    image, cause = finding.facts["image"], finding.facts["why"]
    if finding.facts["unresolved"]:
        return Brief(
            f"cannot pull image {image}: the name of the registry does not resolve",
            "correct the registry in the image name, or its DNS record",
        )
    return Brief(
        f"cannot pull image {image}{_EXPLANATION_BY_CAUSE.get(cause, '')}",
        _NEXT_STEP_BY_CAUSE.get(cause, "check the image and its registry"),
    )


CHECK = Check(
    find_image_pull_failures,
    build_image_pull_brief,
    symptom=Symptom.IMAGE_PULL,
    remedy=RemedyKind.FIX_IMAGE,
    traits=Trait.POD_FAULT | Trait.FIX_REPLACES_PODS,
)
