"""Keeps the citations that the check found by itself out of a language model's answer."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

from interlock.agent.answers.answer import UNVERIFIED_PREFIX, CheckedReply
from interlock.agent.answers.parts import Part


def restrict_citations(reply: CheckedReply, shown_ids: Collection[str]) -> CheckedReply:
    """Return the reply with only these ids in its claims and parts. The caller records the others' calls."""
    claims = []
    for claim in reply.claims:
        evidence_ids = [display_id for display_id in claim.evidence if display_id in shown_ids]
        claims.append(claim.model_copy(update={"evidence": evidence_ids}))
    parts = tuple(_restrict_part(part, shown_ids) for part in reply.parts)
    return replace(reply, claims=claims, parts=parts)


def _restrict_part(part: Part, shown_ids: Collection[str]) -> Part:
    evidence_ids = tuple(display_id for display_id in part.evidence if display_id in shown_ids)
    keeps_title = evidence_ids or part.title.startswith(UNVERIFIED_PREFIX)
    return part.model_copy(update={"evidence": evidence_ids, "title": part.title if keeps_title else ""})
