"""Finds the place of a draft in a model's text: after the first sentence, so that the reader sees the diff first."""

from __future__ import annotations

import re

from interlock.agent.answers.answer import Answer
from interlock.agent.answers.citations.sentences import split_sentences

_BLOCK_START_PATTERN = re.compile(
    r"^(?: {4}|\t| {0,3}(?:[-*+] |\d{1,9}[.)] |[>#|]|```|~~~))|\n\n", re.MULTILINE
)


def split_text_at_draft(answer: Answer) -> tuple[str, str]:
    """Return the Markdown above the answer's draft and the Markdown below it.

    The first is one paragraph, or '' if the text opens with a block or with the words that introduce one. Without a
    draft, it is the whole text.
    """
    text = answer.answer
    if answer.draft is None:
        return text, ""
    block_start = _BLOCK_START_PATTERN.search(text)
    paragraph = text[: block_start.start() if block_start else None].rstrip()
    for end in (*(sentence.end for sentence in split_sentences(paragraph)), len(paragraph)):
        lead = text[:end].rstrip()
        is_aside = lead.endswith(")") and end < len(paragraph)
        if _is_closed(lead) and not is_aside and not lead.rstrip("*_").endswith(":"):
            return lead, text[end:].lstrip(" ").lstrip("\n")
    return "", text


def _is_closed(markdown: str) -> bool:
    prose = re.sub(r"`[^`]*`", "", markdown)
    return "`" not in prose and prose.count("**") % 2 == 0 and prose.count("(") <= prose.count(")")
