"""Which of several troubles a complaint speaks of, by its meaning: `readers cannot open books` is no licence for a loan."""

from __future__ import annotations

import re
from collections.abc import Sequence

from interlock.agent.builtin.facts.claimed_trouble import ClaimedTrouble
from interlock.agent.builtin.question.inquiry import Inquiry, words_of
from interlock.agent.builtin.question.language import in_english
from interlock.agent.builtin.question.people import without_people
from interlock.agent.builtin.question.stopwords import ASKED
from interlock.tools.kubernetes.relevance import stem, stems

ALIKE = 0.36
"""How like a complaint a trouble has to be to be what is felt."""
_RATHER, _AHEAD = 0.3, 0.1
"""Less alike is enough where no other trouble comes near."""
_JOBS = ("CronJob", "Job")
_SHARED, _FITS = 0.08, 0.25
_SLOW = re.compile(
    r"\b(?:slow\w*|forever|ages|latency|lag\w*|crawl\w*|sluggish|so long|seconds)\b", re.IGNORECASE
)
_BRAKES = re.compile(
    r"maximum of replicas|does not scale by|uses all CPU|throttled|waits for locks|takes (?:longer|\d)|used up|rate limited|429"
)
"""What makes a thing slow, and does not stop it."""


def felt(inquiry: Inquiry, troubles: Sequence[ClaimedTrouble]) -> ClaimedTrouble | None:
    """The trouble that is most like the question; None where none is, or nothing can compare them."""
    if inquiry.meaning is None or not troubles:
        return None
    english = without_people(in_english(inquiry.text))
    texts = [" ".join(_said(trouble)) for trouble in troubles]
    asked = {stem(word.lower()) for word in words_of(english) if word.lower() not in ASKED}
    likeness = inquiry.meaning.likeness(english, texts)
    if _SLOW.search(english):
        likeness = [
            like + _FITS * bool(_BRAKES.search(t.what)) for like, t in zip(likeness, troubles, strict=True)
        ]
    scored = [
        (like + _SHARED * len(asked & set(stems(text))), -place)
        for place, (like, text) in enumerate(zip(likeness, texts, strict=True))
    ]
    (best, place), *others = sorted(scored, reverse=True)
    ahead = best - others[0][0] if others else 0.0
    return troubles[-place] if best >= ALIKE or (best >= _RATHER and ahead >= _AHEAD) else None


def service_beside(trouble: ClaimedTrouble, troubles: Sequence[ClaimedTrouble]) -> ClaimedTrouble:
    """Of a job that failed the service that fails in its namespace, where one does: that is what people feel."""
    if trouble.subject.kind not in _JOBS:
        return trouble
    beside = (
        t
        for t in troubles
        if t.subject.namespace == trouble.subject.namespace and t.subject.kind not in _JOBS
    )
    return next(beside, trouble)


def slowed(inquiry: Inquiry, troubles: Sequence[ClaimedTrouble]) -> ClaimedTrouble | None:
    """The trouble that makes a thing slow, where that is complained of and one is like the complaint."""
    if not _SLOW.search(in_english(inquiry.text)) or not any(_BRAKES.search(t.what) for t in troubles):
        return None
    likeliest = felt(inquiry, troubles)
    return likeliest if likeliest and _BRAKES.search(likeliest.what) else None


_MEANS = {
    "refuses it with 413": "pictures, photos, scans and files cannot be uploaded",
    "uploads of": "pictures, photos, scans and files cannot be uploaded",
    "full disk": "nothing can be saved, stored, booked or uploaded",
    "read-only": "nothing can be saved or uploaded",
    "command not allowed": "nothing new can be stored",
    "exceeds its memory": "nothing new can be stored",
}
"""What such a trouble means to those who use a thing."""


def _said(trouble: ClaimedTrouble) -> tuple[str, ...]:
    """What is compared: who, what, and whom it hurts."""
    means = (words for sign, words in _MEANS.items() if sign in trouble.what)
    return (trouble.subject.name, trouble.subject.namespace, trouble.what, *means, *trouble.affects)
