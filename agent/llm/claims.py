"""The claims and the brief of a text that a language model wrote.

Threat: a model states what no evidence holds, under a citation that exists. Mechanism: every sentence is a claim, each is
checked against the text it cites; one in free words must have its facts there and pass a second reading. Guarantee: an
uncited, miscited or unsupported sentence is `verified: false` and reads `unverified:` wherever the answer is shown.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from interlock.agent.answer import UNVERIFIED, ClaimOut
from interlock.agent.citations.sentences import Sentence, take_apart
from interlock.agent.cited import check_cited, doubt_of
from interlock.agent.context.language import language_of
from interlock.agent.evidence_list import EvidenceList
from interlock.agent.llm.second_reading import Doubt, Reader, held

MOST_SENTENCES = 3
MOST_CHARACTERS = 400
_BREAK = re.compile(r"\n\s*\n")


def checked_claims(
    text: str, evidence_list: EvidenceList, read: Reader = lambda _: "", asked: str = ""
) -> tuple[list[ClaimOut], str]:
    """The claims of a text, and the text with its unverified sentences marked.

    Args:
        text: What the model wrote.
        evidence_list: What it was given.
        read: Asks a model for a second reading.
        asked: The question, whose names the answer may repeat.
    """
    sentences = take_apart(text).sentences
    verified = _verified(sentences, evidence_list, read, asked)
    claims = [
        ClaimOut(text=sentence.text, evidence=list(sentence.cited), verified=place in verified)
        for place, sentence in enumerate(sentences)
    ]
    pieces: list[str] = []
    at = 0
    for sentence, claim in zip(sentences, claims, strict=True):
        if not claim.verified:
            pieces += [text[at : sentence.start], UNVERIFIED]
            at = sentence.start
    return claims, "".join([*pieces, text[at:]])


def _verified(
    sentences: Sequence[Sentence], evidence_list: EvidenceList, read: Reader, asked: str
) -> set[int]:
    """The places of the sentences that their evidence holds."""
    verified: set[int] = set()
    doubts: dict[int, Doubt] = {}
    for place, sentence in enumerate(sentences):
        cited = [(name, item) for name in sentence.cited if (item := evidence_list.find(name))]
        if not cited or len(cited) != len(sentence.cited):
            continue
        if check_cited(sentence.text, cited):
            verified.add(place)
        elif lines := doubt_of(
            sentence.text, cited, english=language_of(sentence.text) == "english", asked=asked
        ):
            doubts[place] = Doubt(sentence.text, lines, sentences[place - 1].text if place else "")
    places = list(doubts)
    return verified | {places[number] for number in held(list(doubts.values()), read)}


def brief_of(text: str) -> str:
    """The first sentences of a text that a language model wrote, without their citations."""
    first = _BREAK.split(text.strip(), maxsplit=1)[0]
    sentences = [sentence.text for sentence in take_apart(first).sentences]
    chosen: list[str] = []
    for sentence in sentences[:MOST_SENTENCES]:
        if len(" ".join([*chosen, sentence])) > MOST_CHARACTERS:
            break
        chosen.append(sentence)
    if sentences and not chosen:
        return sentences[0][: MOST_CHARACTERS - 1].rsplit(" ", 1)[0] + "…"
    return " ".join(chosen)
