"""The log of a workload or of the failing pod: its last telling line first."""

from __future__ import annotations

import re
from collections.abc import Sequence

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.aspects import cause
from interlock.agent.builtin.facts.calls import CompletedCall
from interlock.agent.builtin.facts.loglines import badness, telling_records
from interlock.agent.builtin.facts.podlog import read_log, speaker, spoken
from interlock.agent.builtin.facts.workload import PodRow, WorkloadFacts
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence, Section
from interlock.agent.builtin.situation import situation, troubles_of
from interlock.agent.citations.sentences import quoted_line
from interlock.core.wording import shortened
from interlock.tools.logs.message import message

STORE = "log_search"
SHOWN = 12
_LINE, _LINES = 110, 260
"""Characters of one quoted line, and of all of them."""
_QUIET, _OTHERS = 3, 4
"""A standby logs next to nothing: then the other pods are read."""
_NUMBERS = re.compile(r"\d+")
_IN_PASSING = (
    r"(?:can'?t|cannot) find (?:\w+ ){0,5}logs?|(?:no|not any|without|zero|nothing|hardly any) (?:\w+ ){0,4}(?:in|on) (?:the |its |our |any |their )?logs?"
    r"|logs? (?:is|are|looks?|seems?) (?:\w+ ){0,2}(?:clean|fine|quiet|empty|ok|green|normal|full)"
    r"|(?:warnings?|errors?) in (?:its|the|their) logs?[,.] (?:are|is|do|does|should) (?:we|it|i|that|this)"
    r"|gives? (?:\w+ ){0,4}(?:hits|results|matches|lines)|(?:and|now) there (?:are|is) (?:\w+ ){0,3}(?:errors?|warnings?|exceptions?)"
)
"""A log as a part of the story: its lines are known, and what they mean is asked."""


def reply(inquiry: Inquiry) -> BuiltinReply:
    """The newest lines of the pod that is meant, the failing one first; the cause where a log is only spoken of."""
    if inquiry.has(_IN_PASSING):
        return cause.reply(inquiry)
    named = next((o for o in inquiry.subjects if o.kind == "Pod"), None)
    active = () if inquiry.workload else troubles_of(inquiry)
    item = named or inquiry.workload or (active[0].subject if active else None)
    pod = speaker(inquiry, item) if item else None
    if pod is None:
        return _from_store(inquiry)
    contains = next(iter(inquiry.topic), "") if inquiry.has("grep|containing|for|with") else ""
    previous = inquiry.has("previous|before it (?:died|crashed)")
    found = read_log(inquiry, pod, previous=previous, contains=contains)
    if contains and not spoken(found) and not inquiry.has("grep|containing"):
        contains = ""  # the word was a part of the story
        found = read_log(inquiry, pod, previous=previous, contains=contains)
    if item and pod.ready and len(spoken(found)) <= _QUIET:
        for other in WorkloadFacts(inquiry, item).pods[:_OTHERS]:
            more = read_log(inquiry, other, previous=previous, contains=contains)
            found, pod = (more, other) if len(spoken(more)) > len(spoken(found)) else (found, pod)
    return _shown(inquiry, found, pod, contains)


def _shown(inquiry: Inquiry, result: CompletedCall, pod: PodRow, contains: str) -> BuiltinReply:
    said = spoken(result)
    about = (str(inquiry.workload),) if inquiry.workload else (f"Pod {pod.namespace}/{pod.name}",)
    if not said:
        why = result.error or (f"none holds {contains}" if contains else "it has written nothing")
        return BuiltinReply(
            brief=(ReplySentence(f"No log line of {pod.name} can be shown: {why}."),), about=about
        )
    wants_errors = inquiry.has("errors?|exceptions?")
    bad = [line for line in said if badness(line.partition(" ")[2])]
    if wants_errors and not bad:
        first = ReplySentence(
            f"No error stands in the last {len(said)} log lines of {pod.name}.",
            (result.fact(quoted_line(said[-1])),),
        )
    elif bad:
        chosen = telling_records(said)[-1]
        first = ReplySentence(
            f"The last error of {pod.name}: “{shortened(message(chosen.partition(' ')[2]), 260)}”",
            (result.fact(quoted_line(chosen)),),
        )
    else:
        first = _last_lines(result, said, pod)
    facts = tuple(result.fact(quoted_line(line)) for line in said[-SHOWN:])
    return BuiltinReply(brief=(first,), sections=(Section("Log", facts),), about=about)


def _last_lines(result: CompletedCall, said: Sequence[str], pod: PodRow) -> ReplySentence:
    """The last lines, as many as an answer's first sentence holds."""
    chosen: list[str] = []
    forms: set[str] = set()
    for line in reversed(said):
        words = shortened(message(line.partition(" ")[2]), _LINE)
        form = _NUMBERS.sub("", words)
        if form in forms:
            continue  # a probe that repeats itself tells nothing more
        forms.add(form)
        if chosen and sum(map(len, chosen)) + len(words) > _LINES:
            break
        chosen.insert(0, words)
    facts = tuple(result.fact(quoted_line(line)) for line in said[-max(len(chosen), 2) :])
    head = "The last line" if len(chosen) == 1 else "The last lines"
    return ReplySentence(f"{head} of {pod.name}: {', '.join(f'“{words}”' for words in chosen)}", facts)


def _from_store(inquiry: Inquiry) -> BuiltinReply:
    level = "error" if inquiry.has("errors?|exceptions?") else ""
    text = next(iter(inquiry.topic), "")
    workload = inquiry.workload.name if inquiry.workload else ""
    found = inquiry.calls.read(
        STORE, namespace=inquiry.namespace, workload=workload, text=text, level=level, limit=50
    )
    if text and not spoken(found):  # the word may be whose log is meant
        found = inquiry.calls.read(STORE, workload=text, level=level, limit=50)
    said = spoken(found)
    if not said:
        return situation(inquiry).reply
    chosen = telling_records(said)[-1]
    facts = tuple(found.fact(quoted_line(line)) for line in said[-SHOWN:])
    return BuiltinReply(
        brief=(
            ReplySentence(
                f"The last telling line: “{shortened(message(chosen.partition(' ')[2]), 280)}”",
                (found.fact(quoted_line(chosen)),),
            ),
        ),
        sections=(Section("Log", facts),),
    )


ASPECT = Aspect(
    name="logs",
    offers="what the logs say",
    cues=cues(
        r"""
        6 (?<!to )(?<!cant )(?<!cannot )(?<!can )logs?(?! (?:into|onto|out|off)\b)|logged(?! (?:in|into|on|out)\b)|log lines?|stack ?trace|tail|output|stdout|grep|(?:it|does \w+|did \w+|pods?|containers?) (?:prints?|printed)|prints? (?:\w+ ){0,3}(?:logs?|lines?|output)
        """
    ),
    examples=lines(
        """
        show me the logs
        what does it print
        last lines of its output
        any error messages in the log
        tail the crashing container
        what did it write before it died
        show me the logs of it
        logs of pod it
        what do the logs of it say
        tail the log of it
        what errors are in the logs of it
        show the last log lines of it
        are there errors in the log
        search the logs for timeout
        what did it log before it crashed
        print the output of container it
        any exceptions or stack traces logged by it
        dump the last log lines of it
        what is it printing
        pull the logs for it
        what do we see in the logs
        """
    ),
    reply=reply,
    certain=re.compile(
        r"^(?:the |show (?:me )?(?:the )?)?(?:last|latest) (?:\w+ )?(?:lines|logs)\b|^(?:pls |please )?(?:paste|quote|dump|print) .*\b(?:errors?|exceptions?)\b"
    ),
)
