"""Reads the concerns in a model's reply, and looks up their quotations.

Advice counts as unfinished if a quotation is not found, or if an empty list comes with other words and the model
does not correct that.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from itertools import islice
from string import punctuation

from pydantic import ConfigDict, Field

from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.changes.advice.model import MAX_CONCERNS, Concern
from interlock.core.evidence.model import Evidence, FileLocator
from interlock.core.formats.json_view import iter_json_strings, view_json
from interlock.core.strict_model import LazyModel
from interlock.core.text.wording import format_count

_MIN_QUOTATION_LENGTH = 4
_MAX_OBJECTS = 50
_OBJECT_START_PATTERN = re.compile(r'\{\s*"')


class _ClaimedConcern(LazyModel):
    consequence: str = Field(pattern=r"\S")
    quotation: str = ""
    evidence: str = ""
    from_memory: str | None = None


class _Reply(LazyModel):
    model_config = ConfigDict(extra="allow")

    concerns: list[_ClaimedConcern]
    could_judge: bool = True


@dataclass(frozen=True)
class CheckedConcerns:
    """The concerns whose quotations were found. `problem` is '' if the whole reply passed."""

    concerns: tuple[Concern, ...] = ()
    problem: str = ""
    claimed_count: int = 0
    could_judge: bool = True


@dataclass(frozen=True)
class ConcernChecker:
    """`passages` has the named parts of the evidence that came with the question, by its id."""

    evidence: EvidenceList
    passages: Mapping[str, Mapping[str, str]]
    redact: Callable[[str], str]

    def check_reply(self, text: str, *, min_count: int = 0) -> CheckedConcerns:
        """Check a reply. A corrected reply must keep the `min_count` concerns of the first one."""
        replies = list(_iter_replies(text))
        reply = max(replies, key=lambda reply: len(reply.concerns), default=None)
        if reply is None:  # it may hold a concern, which a correction must not drop
            return CheckedConcerns(problem="the reply was not the JSON that was asked for", claimed_count=1)
        claims = reply.concerns[:MAX_CONCERNS]
        concerns = tuple(filter(None, map(self._verify_concern, claims)))
        missing_count = max(len(claims), min_count) - len(concerns)
        problem = ""
        if missing_count:
            problem = f"the evidence lacks the quotation of {format_count(missing_count, 'concern')}"
        could_judge = all(candidate.could_judge for candidate in replies)
        if could_judge and not claims and not _is_bare_reply(text):
            problem = problem or "the reply listed no concern, but said something beside the list"
        return CheckedConcerns(concerns, problem, claimed_count=len(claims), could_judge=could_judge)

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
        result_name = evidence.subject or f"the result of {evidence.tool}"
        if evidence.args.get("change"):  # rendered and upstream files have no locator
            report = view_json(evidence.data)
            files = [*report.get_children("files"), *report.get_children("excerpts")]
            quoted_files = (file for file in files if quotation in _join_words(file.get_text("text")))
            return next((file.get_text("path") for file in quoted_files), result_name)
        # The code tools print a file's path before its lines.
        text = _join_words(evidence.full_text)
        leading_text = text[: text.rindex(quotation) + len(quotation)]
        paths = [locator.path for locator in evidence.locators if isinstance(locator, FileLocator)]
        printed_paths = [path for path in paths if path.strip(".*/") and path in leading_text]
        if printed_paths:
            return max(printed_paths, key=lambda path: (leading_text.rindex(path) + len(path), len(path)))
        return result_name


def _iter_replies(text: str) -> Iterator[_Reply]:
    """Yield each JSON object that lists concerns, whatever prose surrounds it."""
    for start in islice(_OBJECT_START_PATTERN.finditer(text), _MAX_OBJECTS):
        with suppress(ValueError, RecursionError):
            _, end = json.JSONDecoder().raw_decode(text, start.start())
            yield _Reply.model_validate_json(text[start.start() : end])


def _is_bare_reply(text: str) -> bool:
    """Return whether the text is the JSON alone. Code cannot tell what other words mean."""
    json_text = text.strip().strip("`").removeprefix("json")
    try:
        return not _Reply.model_validate_json(json_text).model_extra
    except ValueError:
        return False


def _contains_quotation(evidence: Evidence, quotation: str) -> bool:
    """The model's own words prove nothing. A heading that repeats them counts only from its start."""
    if any(quotation.strip(punctuation + " ") in _join_words(echo) for echo in evidence.echoes):
        return False
    heading, _, body = evidence.full_text.partition("\n")
    arguments = [text for text in iter_json_strings(evidence.args) if text]
    if any("\n" in text and text in evidence.full_text for text in arguments):
        return False
    if any(text in heading for text in arguments):
        return _join_words(heading).startswith(quotation) or quotation in _join_words(body)
    return quotation in _join_words(evidence.full_text)


def _join_words(text: str) -> str:
    return " ".join(text.split())
