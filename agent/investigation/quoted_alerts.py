"""Parses quoted text as an alert: its name, whether it is firing, and the cluster objects that it names.

Only whole names count, because an alert or a log has many words that resemble a name.
"""

from __future__ import annotations

from collections.abc import Mapping
from urllib.parse import unquote

from pydantic import JsonValue

from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.intake.quotes import Origin
from interlock.agent.intake.words import COMMON_QUESTION_WORDS, KIND_WORDS
from interlock.agent.investigation.names import iter_candidate_object_names
from interlock.agent.investigation.reader import Reader
from interlock.core.clusters.objects import ObjectRef
from interlock.core.evidence.model import Evidence
from interlock.core.formats.json_view import JsonView
from interlock.core.text.linear_regex import LinearRegex
from interlock.tools.analysis.diagnose.inputs.scope import KINDS_BY_LABEL, NAMESPACE_LABELS

UNNAMED_ALERT = "in this message"
_MAX_TEXT_CHARS, _MAX_SUMMARY_CHARS, _MAX_DESCRIPTION_CHARS = 20_000, 300, 1_000
_KNOWN_LABELS = frozenset({*NAMESPACE_LABELS, *KINDS_BY_LABEL, "alertname", "severity"})
_LABEL_BY_KIND = {
    "Deployment": "deployment",
    "StatefulSet": "statefulset",
    "DaemonSet": "daemonset",
    "CronJob": "cronjob",
    "Job": "job_name",
    "Service": "service",
    "Node": "node",
}
_LABEL_PAIR_PATTERN = LinearRegex(r"""([A-Za-z][\w.]*)[*"]* ?[:=][ *`"]*([\w.-]*\w)""")
_TITLE_PATTERN = LinearRegex(r"\[(?i:firing|resolved)[^\]]*\] +(\w+)")
_CAMEL_CASE_PATTERN = LinearRegex(r"\b[A-Z]+[a-z0-9]+(?:[A-Z]+[a-z0-9]*)+\b")
_RESOLVED_PATTERN = LinearRegex(r"(?i)^[^\pL]*(?::\w+: *)?\[?(?:resolved|recovered|ok)(?:\]|:| -| \|)")
_FIRING_PATTERN = LinearRegex(r"(?i)\[firing\b")
_URL_PATTERN = LinearRegex(r" ?\(?https?://\S+")


def extract_quoted_text(evidence: Evidence, max_chars: int | None = _MAX_TEXT_CHARS) -> str:
    """Return the redacted text of the quotes in a piece of evidence, without the names of their sources."""
    rows = JsonView({"rows": evidence.data}).get_children("rows")
    return "\n".join(row.get_text("text") for row in rows)[:max_chars]


def parse_alert_from_text(text: str) -> Alert:
    """Parse free text as an alert. The alert has only labels that are written in the text."""
    labels: dict[str, str] = {}
    for pair in _LABEL_PAIR_PATTERN.finditer(unquote(text)):
        if (key := pair[1].lower()) in _KNOWN_LABELS:
            labels.setdefault(key, pair[2])
    lines = [line for line in _URL_PATTERN.sub("", text).splitlines() if line.strip()]
    first_lines = "\n".join(lines[:2])
    title_match, camel_case_match = (
        _TITLE_PATTERN.search(first_lines),
        _CAMEL_CASE_PATTERN.search(first_lines),
    )
    if camel_case_match:
        name_in_text = camel_case_match[0]
    elif title_match:
        name_in_text = title_match[1]
    else:
        name_in_text = UNNAMED_ALERT
    name = labels.pop("alertname", "") or name_in_text
    is_resolved = any(_RESOLVED_PATTERN.search(line) for line in lines[:2]) and not _FIRING_PATTERN.search(
        text
    )
    return Alert(
        name,
        "resolved" if is_resolved else "firing",
        summary=" ".join(lines[:2])[:_MAX_SUMMARY_CHARS],
        description=" ".join(lines[2:])[:_MAX_DESCRIPTION_CHARS],
        labels=labels,
    )


def build_alert_from_quotes(evidence: Evidence, reader: Reader) -> dict[str, JsonValue]:
    """Convert quotes to the alert argument of the `diagnose` tool.

    The labels name only objects that exist. They are empty if the text names no such object.
    """
    text = extract_quoted_text(evidence)
    alert = parse_alert_from_text(text)
    stated_namespace = alert.label("namespace") or next(
        filter(None, map(alert.labels.get, NAMESPACE_LABELS)), ""
    )
    return {
        "name": alert.name,
        "status": alert.status,
        "summary": alert.summary,
        "description": alert.description,
        "labels": {**_infer_target_labels(text, stated_namespace, reader)},
    }


def select_referenced_alert(
    quotes_by_origin: Mapping[Origin, Evidence], reader: Reader
) -> dict[str, JsonValue] | None:
    """Return the first quote that names an object or a namespace, as an alert."""
    for origin, evidence in quotes_by_origin.items():
        # Replies under an alert do not replace the alert, even if the alert names no object.
        if origin != "thread" or "app" not in quotes_by_origin:
            alert = build_alert_from_quotes(evidence, reader)
            if alert["labels"]:
                return alert
    return None


def _infer_target_labels(text: str, stated_namespace: str, reader: Reader) -> dict[str, str]:
    """Return alert labels for the object that a text is most likely about.

    If no named object fits, return the label of the first namespace that the text names, or else an empty
    dict.
    """
    word_positions = {
        word: position
        for position, word in enumerate(
            dict.fromkeys(iter_candidate_object_names(f"{stated_namespace} {unquote(text)}"))
        )
    }
    named_objects = [ref for ref in reader.names.objects if ref.name in word_positions]
    namespace_positions = {
        ref.name: word_positions[ref.name]
        for ref in named_objects
        if ref.kind == "Namespace" and (ref.name == stated_namespace or not _is_common_word(ref.name))
    }
    objects = [
        ref
        for ref in named_objects
        if ref.kind in _LABEL_BY_KIND
        and (ref.namespace in namespace_positions or not _is_common_word(ref.name))
        and (stated_namespace not in namespace_positions or ref.namespace in (stated_namespace, ""))
    ]
    if not objects:
        return (
            {"namespace": min(namespace_positions, key=namespace_positions.__getitem__)}
            if namespace_positions
            else {}
        )
    ongoing_problems = (
        reader.diagnose().ongoing_problems if len({(ref.namespace, ref.name) for ref in objects}) > 1 else ()
    )

    def rank_candidate_object(ref: ObjectRef) -> tuple[int, bool, bool, int, int]:
        is_healthy = not any(problem.involves_object(ref) for problem in ongoing_problems)
        kind_rank = list(_LABEL_BY_KIND).index(ref.kind)
        return (
            namespace_positions.get(ref.namespace, len(word_positions)),
            is_healthy,
            ref.name == ref.namespace,
            word_positions[ref.name],
            kind_rank,
        )

    best_match = min(objects, key=rank_candidate_object)
    if (
        namespace_positions
        and best_match.namespace
        and best_match.namespace not in namespace_positions
        and "-" not in best_match.name
    ):
        return {"namespace": min(namespace_positions, key=namespace_positions.__getitem__)}
    return {_LABEL_BY_KIND[best_match.kind]: best_match.name} | (
        {"namespace": best_match.namespace} if best_match.namespace else {}
    )


def _is_common_word(name: str) -> bool:
    return name in COMMON_QUESTION_WORDS or name in KIND_WORDS or name in ("default", "kubernetes")
