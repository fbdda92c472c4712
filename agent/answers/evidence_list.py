"""Holds the evidence of one question in call order, and assigns display ids (`E1`, `E2`, ...)."""

from __future__ import annotations

import threading

from interlock.core.call_order import apply_in_call_order, get_current_branch
from interlock.core.evidence.model import Evidence
from interlock.core.text.wording import shorten_with_ellipsis

MAX_SUMMARY_LENGTH = 300


class EvidenceList:
    """The evidence of one question with its display ids.

    Tools may run in several threads. The ids follow the order of the calls, not the order in which they end.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._evidence: list[Evidence] = []
        self._display_ids: dict[str, str] = {}
        self._branch = get_current_branch()
        self.unasked_ids: set[str] = set()
        """The display ids of evidence whose limits matter only to an answer that cites it."""
        self.earlier_ids: set[str] = set()
        """The display ids of evidence that was read for an earlier answer, and says nothing about the present."""

    def add(self, evidence: Evidence) -> None:
        """Add evidence unless the list has it. In a parallel call, it gets its id when the branch is merged."""
        apply_in_call_order(lambda: self._append_evidence(evidence), owner=self._branch)

    def assign_display_id(self, evidence: Evidence) -> str:
        """Add the result of a call and return its display id. An ordered branch waits for the earlier ones."""
        self.add(evidence)
        branch = get_current_branch()
        if branch and branch is not self._branch:
            branch.merge()
        return self.get_display_id(evidence.id)

    def _append_evidence(self, evidence: Evidence) -> None:
        with self._lock:
            if evidence.id not in self._display_ids:
                self._evidence.append(evidence)
                self._display_ids[evidence.id] = f"E{len(self._evidence)}"

    def get_display_id(self, evidence_id: str) -> str:
        """Return the display id for a global evidence id, or '' if the evidence does not belong to this
        question.
        """
        return self._display_ids.get(evidence_id, "")

    def get_display_id_map(self) -> dict[str, str]:
        """Return a mapping from each global evidence id to its display id."""
        with self._lock:
            return dict(self._display_ids)

    def find_by_display_id(self, display_id: str) -> Evidence | None:
        """Return the evidence with this display id, or None."""
        number = int(display_id[1:]) if display_id[:1] == "E" and display_id[1:].isdecimal() else 0
        return self._evidence[number - 1] if 0 < number <= len(self._evidence) else None

    def list_after_earlier_calls(self) -> list[Evidence]:
        """Return all evidence, once the parallel calls before the running one have added theirs."""
        if branch := get_current_branch():
            branch.wait_for_previous()
        return [evidence for _, evidence in self.list_with_display_ids()]

    def list_with_display_ids(self) -> tuple[tuple[str, Evidence], ...]:
        """Return all evidence read so far as (display id, evidence) pairs."""
        with self._lock:
            return tuple((self._display_ids[evidence.id], evidence) for evidence in self._evidence)


def summarize_evidence(evidence: Evidence) -> str:
    """Summarize evidence in one progress line.

    For a report, use its first line, which is the earliest hint of the answer. For other evidence, give the
    subject and the number of lines.
    """
    if evidence.kind == "report" and evidence.text:
        return shorten_with_ellipsis(evidence.text.partition("\n")[0], MAX_SUMMARY_LENGTH)
    line_count = evidence.text.count("\n") + 1 if evidence.text else 0
    return f"{evidence.subject or evidence.kind}: {line_count} line{'' if line_count == 1 else 's'}"
