"""What runbooks and code say, as sections of a reply."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Sequence

from interlock.agent.builtin.facts.calls import CompletedCall, Fact
from interlock.agent.builtin.facts.claimed_trouble import ClaimedTrouble
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.reply import Section
from interlock.agent.citations.sentences import quoted_line
from interlock.core.evidence import FileLocator

RUNBOOKS, READ, CODE = "runbook_search", "runbook_read", "iac_search"
PAGE_LINES, MOST_STEPS, MOST_CODE = 200, 8, 8
LOOK_ALIKE = "A similar page, not the linked runbook"
_FENCES = ("```", "~~~")
DO_WORDS = frozenset(
    {"mitigation", "mitigate", "remediation", "resolution", "resolve", "solution", "steps", "fix", "recovery"}
)
"""Words of headings under which runbooks say what to do."""


def runbook_steps(inquiry: Inquiry, trouble: ClaimedTrouble | None = None, query: str = "") -> Section:
    """The steps of the page that fits best; of its section, where the alert's link names one."""
    wanted = query or (f"{trouble.what} {trouble.subject.kind}" if trouble else inquiry.text)
    found = inquiry.calls.read(RUNBOOKS, query=wanted, limit=3)
    place = best_place(found)
    if place is None:
        return Section("Runbook", ())
    anchored_to = next((piece.number("anchored_to") for piece in found.data.nodes("pieces")), None)
    start = place.start_line if anchored_to else 1
    end = min(anchored_to or PAGE_LINES, start + PAGE_LINES - 1)
    page = inquiry.calls.read(READ, path=place.path, start_line=start, end_line=end)
    # A path opens in the first source that has it, and that may be another one.
    is_same = (read := best_place(page)) is not None and read.root == place.root
    lines = _to_do(page.lines, is_section=bool(anchored_to)) if is_same else []
    source = page if lines else found
    lines = lines or [line for line in found.lines if line.startswith(f"{place.path}:") and content(line)]
    title = LOOK_ALIKE if found.data.flag("link_missed") else "Runbook"
    return Section(title, tuple(source.fact(quoted_line(line)) for line in lines[:MOST_STEPS]))


def _to_do(lines: Sequence[str], *, is_section: bool) -> list[str]:
    """The title and the steps of a page. Of a section, all of it where no heading says what to do."""
    todo = steps(lines)
    if is_section:
        todo = todo or [line for line in lines if content(line) and not content(line).startswith(_FENCES)]
        return list(dict.fromkeys([*lines[:1], *todo]))
    title = [line for line in lines if content(line).startswith("# ")][:1] if todo else []
    return [*title, *todo]


def code_block(inquiry: Inquiry, query: str) -> Section:
    """The block of infrastructure code that fits best."""
    found = inquiry.calls.read(CODE, query=query, limit=3)
    return Section("Code", code_facts(found))


def code_facts(result: CompletedCall) -> tuple[Fact, ...]:
    """The best block of a code search: all of a short one, else its first line and those nearest to the query."""
    place = best_place(result)
    if place is None:
        return ()
    numbered = {f"{place.path}:{n}" for n in range(place.start_line, place.end_line + 1)}
    block = [line for line in result.lines if line.partition(" ")[0] in numbered and content(line)]
    chosen = block if len(block) <= MOST_CODE else _nearest(block, str(result.call.args.get("query")))
    return tuple(result.fact(quoted_line(line)) for line in chosen)


def best_place(result: CompletedCall) -> FileLocator | None:
    """Where the best page of a search is."""
    places = result.evidence.locators if result.evidence else ()
    return next((place for place in places if isinstance(place, FileLocator)), None)


def steps(lines: Sequence[str]) -> list[str]:
    """The lines under the heading that says what to do, the heading first; none when a page has no such heading."""
    chosen: list[str] = []
    inside = fenced = False
    for line in lines:
        text = content(line)
        fenced ^= text.startswith(_FENCES)
        if text.startswith("#") and not fenced:
            inside = bool(DO_WORDS & set(re.findall(r"[a-z]+", text.lower())))
        if inside and text and not text.startswith(_FENCES):
            chosen.append(line)
    return chosen


def content(line: str) -> str:
    """A line without the place that it begins with."""
    return line.partition(" ")[2].strip()


def _nearest(block: Sequence[str], query: str) -> list[str]:
    """Its first line and the lines that share words with `query`, rare words first; in the order of the block."""
    seen = Counter(word for line in block for word in set(_words(content(line))))
    wanted = set(_words(query)) & set(seen)
    scores = {
        n: sum(1 / seen[w] for w in wanted & set(_words(content(line)))) for n, line in enumerate(block)
    }
    best = sorted((n for n in scores if scores[n] and n), key=lambda n: (-scores[n], n))[: MOST_CODE - 1]
    return [block[n] for n in sorted({0, *best})]


def _words(text: str) -> list[str]:
    return [word for word in re.findall(r"[a-z0-9]+", text.lower()) if len(word) > 2]
