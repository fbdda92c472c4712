"""Parses requests to start, list or stop a watch or a scheduled check.

Examples: "tell me when web is healthy", "every weekday at 8: what broke?", "my watches".
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Literal

from interlock.agent.intake.watches import Condition
from interlock.agent.intake.words import parse_word_set

_MAX_REQUEST_LENGTH = 2_000
_NOTIFY_PATTERN = r"(?:(?:tell|ping|notify|alert|warn|message) (?:me|us)|let (?:me|us) know)"
_CONDITION_PATTERNS: dict[Condition, str] = {
    "finished": r"(?:is|are|has|have) (?:done|finished|completed?|through|rolled out)|finishes|completes",
    "healthy": r"(?:is|are) (?:healthy|ready|back|up|back up|ok|fine|fixed)|recovers|has recovered|works",
    "failing": r"breaks|fails|crashes|goes down|starts failing",
}
_WAIT_PATTERN = re.compile(
    rf"(?:(?:can|could|will) you )?(?:please )?{_NOTIFY_PATTERN} (?P<when>when|once|as soon as|if) (?P<subject>.+?) "
    rf"(?:{'|'.join(f'(?P<{condition}>{pattern})' for condition, pattern in _CONDITION_PATTERNS.items())})(?: again)?",
    re.IGNORECASE,
)
_LIST_PATTERN = re.compile(
    r"(?:(?:list|show)(?: me)? |what are )?(?:my |the |all )?(?:watches|scheduled checks)|what are you watching",
    re.IGNORECASE,
)
_STOP_PATTERN = re.compile(
    r"(?:stop|cancel|end|delete) (?:(?:watch |check )?(?P<id>w[0-9a-f]{7})"
    r"|(?P<all>all) (?:my )?(?:watches|checks)|watching|(?:this|the) (?:watch|check))",
    re.IGNORECASE,
)
_DAY_NAMES = ("sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday")
_DAY_PATTERN = f"(?:{'|'.join(_DAY_NAMES)})s?"
_SCHEDULE_PATTERN = re.compile(
    rf"(?:(?:every|each) (?:(?P<number>\d{{1,3}}) ?)?(?P<unit>minutes?|mins?|hours?|h)\b|(?P<hourly>hourly)"
    rf"|(?:daily|(?:every|each) (?P<days>day|morning|weekday|working day|{_DAY_PATTERN}(?:(?:, | and |, and ){_DAY_PATTERN})*)(?: morning)?)"
    r"(?: at (?P<hour>\d{1,2})(?:[:.](?P<minute>\d\d))? ?(?P<half>am|pm)?)?)"
    r"(?: ?(?P<zone>UTC|[a-z]+/[\w/+-]+))?"
    rf"(?:: |,? (?:{_NOTIFY_PATTERN}|check|ask|report|show me|send me):? )(?P<questions>.+)",
    re.IGNORECASE,
)
_QUESTION_SEPARATOR_PATTERN = re.compile(
    r"(?<=\?) |; |,? and (?=wh|how )|, (?=wh|how |is |are |did |does |has )", re.IGNORECASE
)
_QUESTION_START_WORDS = parse_word_set("""
    is are was were do does did has have can could will would should what whats what's which who when where why how
    any anything list show check
""")
_DEFAULT_HOUR = 8


@dataclass(frozen=True)
class WatchRequest:
    """A parsed request to start, list or stop a watch.

    `subject` holds the words that name the object. `cron` is '' if the interval cannot be written as a cron
    schedule.
    """

    operation: Literal["wait", "schedule", "list", "stop"]
    until: Condition = "finished"
    subject: str = ""
    cron: str = ""
    zone: str = ""
    questions: tuple[str, ...] = ()
    id: str = ""


def parse_watch_request(text: str) -> WatchRequest | None:
    """Parse a message as a watch request.

    Return None for any other text, such as "tell me when web restarted" or "every day at 8 it fails".
    """
    normalized_text = " ".join(text.split())
    if len(normalized_text) > _MAX_REQUEST_LENGTH:
        return None
    trimmed_text = normalized_text.rstrip("?.! ")
    if _LIST_PATTERN.fullmatch(trimmed_text):
        return WatchRequest("list")
    if stop_match := _STOP_PATTERN.fullmatch(trimmed_text):
        return WatchRequest("stop", id=(stop_match["id"] or stop_match["all"] or "").lower())
    if wait_match := _WAIT_PATTERN.fullmatch(trimmed_text):
        until = next(condition for condition in _CONDITION_PATTERNS if wait_match[condition])
        # "Tell me if web is healthy" asks about the present.
        is_about_future = wait_match["when"].lower() != "if" or until == "failing"
        return WatchRequest("wait", until, wait_match["subject"]) if is_about_future else None
    schedule_match = _SCHEDULE_PATTERN.fullmatch(normalized_text)
    if schedule_match is None or schedule_match["questions"].split()[0].lower() not in _QUESTION_START_WORDS:
        return None
    questions = tuple(
        f"{question.rstrip('?.! ')}?"
        for question in _QUESTION_SEPARATOR_PATTERN.split(schedule_match["questions"])
    )
    zone = "UTC" if (schedule_match["zone"] or "").lower() == "utc" else schedule_match["zone"] or ""
    return WatchRequest(
        "schedule", cron=_build_cron_expression(schedule_match), zone=zone, questions=questions
    )


def _build_cron_expression(schedule_match: re.Match[str]) -> str:
    if schedule_match["unit"] or schedule_match["hourly"]:
        interval = int(schedule_match["number"] or 1)
        minutes = interval if (schedule_match["unit"] or "h").lower().startswith("m") else interval * 60
        if 0 < minutes < 60 and 60 % minutes == 0:
            return f"*/{minutes} * * * *"
        hours, extra_minutes = divmod(minutes, 60)
        if extra_minutes or not hours or 24 % hours:
            return ""
        return "0 * * * *" if hours == 1 else f"0 */{hours} * * *"
    hour = int(schedule_match["hour"] or _DEFAULT_HOUR)
    if schedule_match["half"] and hour <= 12:
        hour = hour % 12 + (12 if schedule_match["half"].lower() == "pm" else 0)
    days_text = (schedule_match["days"] or "").lower()
    day_numbers = ",".join(str(day_number) for day_number, day in enumerate(_DAY_NAMES) if day in days_text)
    return f"{int(schedule_match['minute'] or 0)} {hour} * * {day_numbers or ('1-5' if days_text.startswith('w') else '*')}"
