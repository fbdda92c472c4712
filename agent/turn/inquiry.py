"""Holds what was asked. No step of a turn changes it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.agent.answers.turns import Turn
from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.intake.model import Question, format_question_prompt
from interlock.agent.intake.quotes import Origin
from interlock.agent.intake.routing.mentions import list_mentioned_clusters, list_placed_clusters
from interlock.agent.intake.routing.target_cluster import TargetCluster
from interlock.agent.turn.services import TurnServices
from interlock.core.authorization import TRIAGE_SURFACE
from interlock.core.evidence.model import Evidence
from interlock.core.identity import Principal
from interlock.core.redaction import Redactor


@dataclass(frozen=True)
class Inquiry:
    """A question in its conversation. `alert`, `text` and `prompt` are redacted, and `question` is not."""

    question: Question
    conversation: str
    previous_turns: Sequence[Turn]
    alert: dict[str, JsonValue] | None
    text: str
    prompt: str
    given_cluster: str
    """The cluster of a flag or an alert."""
    named_clusters: tuple[str, ...]
    mentioned_clusters: tuple[str, ...]
    """The clusters in the question's words. They choose nothing; they only keep code from assuming the default."""

    @property
    def asker(self) -> Principal:
        return self.question.principal

    @property
    def is_about_alert(self) -> bool:
        """Whether the question is an alert, or another app's post of one."""
        return bool(self.alert) or self.asker.surface == TRIAGE_SURFACE

    @property
    def is_follow_up(self) -> bool:
        """Whether a person continues an investigation. Help and notes are none, and Interlock's own questions measure anew."""
        if self.alert or not self.question.can_request_changes:
            return False
        answers = [turn.answer for turn in self.previous_turns]
        return any(answer.verdict or not answer.is_built_in for answer in answers)

    def choose_default_namespace(self, quoted_evidence: Mapping[Origin, Evidence]) -> str:
        """Return the namespace to assume, or '' if an alert, an earlier turn or an attachment sets the scope."""
        has_scope = self.alert or self.previous_turns or quoted_evidence.keys() - {"thread"}
        return "" if has_scope else self.question.namespace


def build_inquiry(
    runtime: TurnServices,
    question: Question,
    previous_turns: Sequence[Turn],
    conversation: str,
    target: TargetCluster,
    *,
    has_models: bool,
) -> Inquiry:
    directory = runtime.clusters.directory
    is_cluster_given = bool(question.alert or (question.cluster and not question.is_cluster_default))
    given_cluster = target.cluster if is_cluster_given else ""
    placed_clusters = list_placed_clusters(question, directory) if has_models else ()
    alert = _serialize_redacted_alert(question.alert, runtime.redactor)
    text = runtime.redactor.clean_text(target.text)
    return Inquiry(
        question,
        conversation,
        previous_turns,
        alert=alert,
        text=text,
        prompt=format_question_prompt(text, alert, given_cluster if has_models else target.cluster),
        given_cluster=given_cluster,
        named_clusters=tuple(filter(None, [given_cluster, *placed_clusters])),
        mentioned_clusters=list_mentioned_clusters(question, previous_turns, directory) if has_models else (),
    )


def _serialize_redacted_alert(alert: Alert | None, redactor: Redactor) -> dict[str, JsonValue] | None:
    """Convert an alert and the other alerts of its group to the input format of the diagnosis.

    The result is redacted because it goes to the model.
    """
    if alert is None:
        return None
    member_alerts: list[JsonValue] = (
        [_serialize_alert(member) for member in alert.members] if len(alert.members) > 1 else []
    )
    redacted_alert, _ = redactor.clean_value(
        {**_serialize_alert(alert), **({"others": member_alerts} if member_alerts else {})}
    )
    return redacted_alert if isinstance(redacted_alert, dict) else None


def _serialize_alert(alert: Alert) -> dict[str, JsonValue]:
    text_fields = {
        "name": alert.name,
        "status": alert.status,
        "summary": alert.summary,
        "description": alert.description,
    }
    time_fields = {"starts_at": alert.starts_at.isoformat()} if alert.starts_at else {}
    time_fields |= {"ends_at": alert.ends_at.isoformat()} if alert.ends_at else {}
    return {
        **text_fields,
        **time_fields,
        "labels": dict(alert.labels),
        "annotations": dict(alert.annotations),
    }
