"""Whether the evidence that a sentence cites holds it: quoted as it stands, stated by a report, or checked fact by fact."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from interlock.agent.citations.sentences import unquoted
from interlock.core.evidence import Evidence

if TYPE_CHECKING:
    from interlock.agent.citations import CitedText

_LOGGED = re.compile(
    r"^(?:(?P<at>\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)Z )?(?:[A-Z][A-Za-z]+ )?(?P<who>\S+) (?:logged|reports) [“\"](?P<words>.{12,})[”\"]\.?$"
)
_DIGITS = re.compile(r"\d+(?:\.\d+)?")


def check_cited(text: str, cited: Sequence[tuple[str, Evidence]]) -> bool:
    """A whole line quoted as it stands holds by itself, and so does a report's statement; all else is checked.

    What a report infers from other evidence holds only when the names and numbers it speaks of stand in that evidence.
    """
    from interlock.agent.citations import check_claim, one_occurrence

    line = unquoted(text)
    if line and any(line in _lines(item) for _, item in cited):
        return True
    if any(_logged(text, item) or _is_a_record(text, item) for _, item in cited):
        return True
    inferred = [item for _, item in cited if item.kind == "report" and text in _lines(item)]
    if inferred:
        others = [item for _, item in cited if item not in inferred]
        return not others or (rests_on(text, others) and one_occurrence(text, _sources(cited, others)))

    return check_claim(text, _all(cited)).verified


def doubt_of(
    text: str, cited: Sequence[tuple[str, Evidence]], *, english: bool = True, asked: str = ""
) -> list[str]:
    """The cited lines beside which a sentence in free words has to be read; none where its facts do not stand there."""
    from interlock.agent.citations.stated_facts import facts_stand, lines_behind

    sources = [replace(source, text=item.whole) for source, (_, item) in zip(_all(cited), cited, strict=True)]
    return lines_behind(text, sources) if facts_stand(text, sources, english=english, asked=asked) else []


def has_facts(text: str, *, english: bool = True) -> bool:
    """Return whether a sentence has a number, time, name or quotation."""
    from interlock.agent.citations.stated_facts import names_facts

    return names_facts(text, english=english)


def lines_to_read(text: str, cited: Sequence[tuple[str, Evidence]]) -> list[str]:
    """Return, for each cited evidence, the call that made it and its lines: all of a short one, else the nearest."""
    from interlock.agent.citations.stated_facts import lines_behind

    lines: list[str] = []
    for source, (name, item) in zip(_all(cited), cited, strict=True):
        own = [line for line in item.whole.split("\n") if line.strip()]
        if len(own) > _LINES_READ:
            nearest = lines_behind(text, [replace(source, text=item.whole, subject=None)], _LINES_READ)
            # The first line of a table names its columns, and that of a search says what it covered.
            own = list(dict.fromkeys([own[0], *(nearest or own[:_LINES_READ])]))
        arguments = ", ".join(
            f"{key}={value}" for key, value in item.args.items() if not isinstance(value, dict)
        )
        lines += [f"{name} is {item.tool}({arguments}), about {source.subject or item.kind}:", *own]
    return lines


_LINES_A_CLAIM, _LINES_READ = 3, 20


def with_cited_lines(item: Evidence, claims: Sequence[str]) -> Evidence:
    """Evidence that did not fit, with the lines first that claims rest on: they may stand in what was left out."""
    claims = [text for text in claims if text not in item.text] if item.uncut else []
    if not claims:
        return item
    from interlock.agent.citations.stated_facts import lines_behind

    source = replace(_all([("", item)])[0], text=item.whole, subject=None)
    behind = dict.fromkeys(line for text in claims for line in lines_behind(text, [source], _LINES_A_CLAIM))
    hidden = [line for line in behind if line not in item.text]
    return replace(item, text="\n".join([*hidden, item.text])) if hidden else item


def _all(cited: Sequence[tuple[str, Evidence]]) -> list[CitedText]:
    return _sources(cited, [item for _, item in cited])


def _sources(cited: Sequence[tuple[str, Evidence]], wanted: Sequence[Evidence]) -> list[CitedText]:
    from interlock.agent.citations import CitedText

    return [CitedText(name, e.text, e.kind, _about(e)) for name, e in cited if e in wanted]


def _about(item: Evidence) -> str | None:
    """What all of it is about, the cluster it was read in first, and the namespace of logs, whose lines tell neither."""
    cluster, namespace = item.args.get("cluster"), item.args.get("namespace")
    places = [f"cluster {cluster}"] if cluster else []
    places += [f"namespace {namespace}"] if namespace and item.kind == "log" else []
    since = item.args.get("since_minutes")
    places += [f"of the last {since} minutes"] if since and item.kind == "log" else []
    return " ".join([*places, item.subject]).strip() or None


def _is_a_record(text: str, item: Evidence) -> bool:
    """Whether it is a whole row of a table, or a whole field behind the name of its object."""
    if item.kind == "object" and item.subject and text.startswith(f"{item.subject}: "):
        return " ".join(text.removeprefix(f"{item.subject}: ").split()) in _lines(item)
    return item.kind == "table" and " ".join(text.split()) in _lines(item)


def _logged(text: str, item: Evidence) -> bool:
    """`WHO logged "words"`, where one line holds the words as they stand: of WHO's log, or about it, or of the object WHO."""
    said = _LOGGED.match(text)
    if not said or item.kind not in ("log", "event", "object"):
        return False
    if said["at"] and said["at"] not in item.text.replace(" ", "T"):
        return False
    words, (space, _, who) = " ".join(said["words"].split()), said["who"].rpartition("/")
    if space and item.args.get("namespace") != space and f"{space}/{who}" not in item.subject:
        return False
    lines = (" ".join(line.split()) for line in item.text.split("\n"))
    own = item.kind == "object"
    return any(
        words in line and _named(who, item.subject if own else f"{item.subject} {line}") for line in lines
    )


def _named(who: str, text: str) -> bool:
    return re.search(rf"(?<![\w-]){re.escape(who)}(?![\w-])", text) is not None


def rests_on(text: str, sources: Sequence[Evidence]) -> bool:
    """Whether every name, number and quoted span of `text` stands somewhere in the sources."""
    from interlock.agent.citations import extract_facts

    facts = extract_facts(text)
    blob = " ".join(f"{item.subject} {item.text}" for item in sources)
    folded = " ".join(blob.lower().split())
    pieces = [part for name in facts.names for part in name.lower().split("/")]
    spans = [" ".join(quote.lower().split()) for quote in facts.quotes]
    numbers = [found for quantity in facts.numbers for found in _DIGITS.findall(quantity.text)]
    return all(part in folded for part in (*pieces, *spans)) and all(_stands(n, blob) for n in numbers)


def _stands(number: str, blob: str) -> bool:
    return re.search(rf"(?<![\d.]){re.escape(number)}(?!\d)", blob) is not None


def _lines(item: Evidence) -> set[str]:
    """Its lines with blanks as one, with and without the place they start with."""
    flat = [" ".join(line.split()) for line in item.whole.split("\n")]
    return {*flat, *(line.partition(" ")[2] for line in flat if item.kind in ("document", "log"))}
