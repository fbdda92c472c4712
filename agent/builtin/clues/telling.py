"""Writes a clue as a reply sentence, and detects whether a sentence already states a clue."""

from __future__ import annotations

import re
from datetime import datetime

from interlock.agent.builtin.aspects.changed import of_line, who_rolled_out
from interlock.agent.builtin.clues.clue import Clue
from interlock.agent.builtin.facts.calls import MONTH_MINUTES, Fact
from interlock.agent.builtin.facts.claimed_trouble import ClaimedTrouble
from interlock.agent.builtin.facts.edits import RECENT, edit_in
from interlock.agent.builtin.facts.rollouts import in_words, revisions
from interlock.agent.builtin.facts.statements import TopicStatement, quoted
from interlock.agent.builtin.facts.unread_settings import not_read
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import ROLLED_OUT
from interlock.agent.builtin.reply import ReplySentence
from interlock.agent.builtin.sentences import condition
from interlock.agent.builtin.situation import bygone
from interlock.core.wording import clock, shortened
from interlock.tools.kubernetes.relevance import stems
from interlock.tools.logs.message import details, plainly

LEAST_ROOM = 60
"""Characters below which no clue is told in a way that helps."""
_LEAST_QUOTED, _MOST_QUOTED, _MOST_CAUSE, _FRAME = 100, 230, 90, 42
_TOLD, _WHAT, _NOTE_WORDS = 0.75, 30, 2


def told(inquiry: Inquiry, clue: Clue, room: int) -> ReplySentence | None:
    """Return a sentence that states `clue` with its evidence, or None if no useful sentence can be written.

    Quotations are shortened to suit `room` characters. The sentence may still be longer, so the caller checks its length.
    """
    source, now = clue.source, inquiry.calls.now
    if isinstance(source, ClaimedTrouble):
        if source.state == "healthy":
            return None  # it ranks high where nothing is wrong, which the reply says already
        return bygone(source, now) if clue.kind == "past" else condition(source, now)
    if clue.kind in ("rollout", "reason") and (release := _release(inquiry, clue, room)):
        return release
    if isinstance(source, Fact):
        return _change(inquiry, source)
    most = min(room - _FRAME - len(clue.owner.name), _MOST_QUOTED)
    if most < min(len(clue.text), _LEAST_QUOTED):
        return None
    if clue.kind == "note" and len(clue.text.partition(": ")[2].split()) < _NOTE_WORDS:
        return None  # a name or a flag that a tool wrote
    if clue.kind == "log":
        return _logged(source, clue.owner.name, now, most)
    return quoted(source, now, most=most)


def by_whom(inquiry: Inquiry, clue: Clue) -> tuple[ReplySentence, ...]:
    """Return sentences that state a change and, if known, who made it. Return () if `clue` is not a change."""
    if not isinstance(clue.source, Fact):
        return ()
    recent = inquiry.calls.read(RECENT, minutes=MONTH_MINUTES)
    if edit := edit_in(inquiry, recent, clue.source.text):
        return edit.by_whom(inquiry.calls.now)
    release = _release(inquiry, clue, 0) if clue.kind == "rollout" else None
    if release:
        return (release, *who_rolled_out(inquiry, clue.owner, revisions(inquiry, clue.owner)[-1]))
    return of_line(inquiry, recent, clue.source.text)


def tells(sentence: ReplySentence, clue: Clue, now: datetime) -> bool:
    """Return whether `sentence` already states `clue`, judged by shared words, values, evidence or time."""
    source = clue.source
    if isinstance(source, ClaimedTrouble):
        return source.what[:_WHAT] in sentence.text
    said = frozenset(stems(sentence.text))
    if isinstance(source, Fact):
        values = frozenset(stems(" ".join(re.findall(r"-> (\S+)", clue.text))))
        cited = source.text in {fact.text for fact in sentence.facts}
        dated = clue.at is not None and clock(clue.at, now) in sentence.text
        return values <= said if values else cited or dated
    own = {word for word in clue.stems if word.isalpha() or clue.kind == "setting"}
    return len(own & said) >= _TOLD * len(own)


def _logged(said: TopicStatement, who: str, now: datetime, most: int) -> ReplySentence:
    """Return a sentence that quotes a log line of workload `who` and its JSON fields, in about `most` characters of log text."""
    line = said.text.removeprefix("logged “").removesuffix("”")
    words = shortened(plainly(line), most)
    fields: list[str] = []
    for key, value in details(line):
        left = most - len(", ".join([words, *fields]))
        field = (
            f"{key} {value}" if " " not in value else f"{key} “{shortened(value, max(left - len(key), 30))}”"
        )
        fields += [field] if len(field) <= left + 4 else []
    at = f" at {clock(said.at, now)}" if said.at else ""
    beside = f" ({', '.join(fields)})." if fields else ""
    return ReplySentence(f"{who} logged{at}: “{words}”{beside}", (said.fact,))


def _release(inquiry: Inquiry, clue: Clue, room: int) -> ReplySentence | None:
    """Return a sentence about the newest revision of the clue's workload, or None if it has no dated changes.

    Settings come before the image. The change cause is added if `room` allows.
    """
    history = revisions(inquiry, clue.owner) if clue.owner.kind in ROLLED_OUT else []
    if not history or not history[-1].changes or history[-1].at is None:
        return None
    newest, at = history[-1], history[-1].at
    fields = (c for c in newest.changes if c.path != "change-cause" and not c.path.endswith("].name"))
    changes = sorted(fields, key=lambda change: change.path.endswith(".image"))
    said = f"Revision {newest.number} of {clue.owner.name} {in_words(changes or newest.changes)}"
    said += f" at {clock(at, inquiry.calls.now)}"
    left = min(room - len(said) - 6, _MOST_CAUSE)
    cause = f" (“{shortened(newest.cause, left)}”)" if newest.cause and left >= _WHAT else ""
    return ReplySentence(f"{said}{cause}.", newest.facts)


def _change(inquiry: Inquiry, fact: Fact) -> ReplySentence | None:
    """Return a sentence about the change in `fact`, such as an edit, a new object or scaling, or None.

    For a ConfigMap edit, the sentence also says if the running pods have not read the edit yet.
    """
    recent = inquiry.calls.read(RECENT, minutes=MONTH_MINUTES)
    edit = edit_in(inquiry, recent, fact.text)
    said = (not_read(inquiry, edit) if edit else ()) or of_line(inquiry, recent, fact.text)
    return said[0].without_ago() if said else None
