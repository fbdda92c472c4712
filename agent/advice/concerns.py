"""Reads the concerns in a model's reply, and looks up their quotations."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from string import punctuation

from pydantic import Field, ValidationError

from interlock.agent.advice.model import MAX_CONCERNS, Concern
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.core.evidence.model import Evidence, FileLocator
from interlock.core.formats.json_view import iter_json_strings
from interlock.core.strict_model import LazyModel
from interlock.core.text.wording import format_count

_MIN_QUOTATION_LENGTH = 4


class _ClaimedConcern(LazyModel):
    consequence: str = Field(pattern=r"\S")
    quotation: str = ""
    evidence: str = ""
    from_memory: str | None = None


class _Reply(LazyModel):
    concerns: list[_ClaimedConcern]


@dataclass(frozen=True)
class CheckedConcerns:
    """The concerns whose quotations were found. `problem` is '' if the whole reply passed."""

    concerns: tuple[Concern, ...] = ()
    problem: str = ""
    claimed_count: int = 0


@dataclass(frozen=True)
class ConcernChecker:
    """`passages` has the named parts of the evidence that came with the question, by its id."""

    evidence: EvidenceList
    passages: Mapping[str, Mapping[str, str]]
    redact: Callable[[str], str]

    def check_reply(self, text: str, *, min_count: int = 0) -> CheckedConcerns:
        """Check a reply. A corrected reply must keep the `min_count` concerns of the first one."""
        try:
            reply = _Reply.model_validate_json(text[text.find("{") : text.rfind("}") + 1])
        except ValidationError:
            return CheckedConcerns(problem="the reply was not the JSON that was asked for")
        claims = reply.concerns[:MAX_CONCERNS]
        concerns = tuple(filter(None, map(self._verify_concern, claims)))
        missing_count = max(len(claims), min_count) - len(concerns)
        problem = ""
        if missing_count:
            problem = f"the evidence lacks the quotation of {format_count(missing_count, 'concern')}"
        return CheckedConcerns(concerns, problem, claimed_count=len(claims))

    def _verify_concern(self, claim: _ClaimedConcern) -> Concern | None:
        quotation = _join_words(claim.quotation)
        if len(quotation) < _MIN_QUOTATION_LENGTH:
            return None
        cited_id = claim.evidence.strip("[]")
        cited_first = sorted(self.evidence.list_with_display_ids(), key=lambda entry: entry[0] != cited_id)
        for _, evidence in cited_first:
            if _contains_quotation(evidence, quotation):
                return Concern(
                    consequence=self.redact(claim.consequence),
                    quotation=quotation,
                    place=self._name_place(evidence, quotation),
                    from_memory=self.redact(claim.from_memory or ""),
                )
        return None

    def _name_place(self, evidence: Evidence, quotation: str) -> str:
        for name, text in self.passages.get(evidence.id, {}).items():
            if quotation in _join_words(text):
                return name
        # The code tools print a file's path before its lines.
        text = _join_words(evidence.full_text)
        leading_text = text[: text.index(quotation) + len(quotation)]
        paths = [locator.path for locator in evidence.locators if isinstance(locator, FileLocator)]
        printed_paths = [path for path in paths if path.strip(".*/") and path in leading_text]
        if printed_paths:
            return max(printed_paths, key=lambda path: (leading_text.rindex(path) + len(path), len(path)))
        return evidence.subject or f"the result of {evidence.tool}"


def _contains_quotation(evidence: Evidence, quotation: str) -> bool:
    """A result can repeat the model's own arguments, which prove nothing."""
    own_texts = [*evidence.echoes, *iter_json_strings(evidence.args)]
    if any(quotation.strip(punctuation + " ") in _join_words(text) for text in own_texts):
        return False
    return quotation in _join_words(evidence.full_text)


def _join_words(text: str) -> str:
    return " ".join(text.split())
