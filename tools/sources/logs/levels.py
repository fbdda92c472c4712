"""Defines log levels, their names and numbers, and the ways in which programs mark them in a line.

Files, pods, stores and the diagnosis all read levels through this module. `build_level_prefilter_regex` and
`list_level_search_terms` let a store or a scan skip lines.

Guarantee: the prefilter passes every line to which `detect_line_level` or `parse_level_field` assigns the
level.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from functools import cache, lru_cache

from interlock.core.errors import UnknownName
from interlock.core.redaction.engine import compile_re2_pattern

LEVELS = ("trace", "debug", "info", "notice", "warn", "error", "critical")
SYSLOG_LEVELS = ("critical", "critical", "critical", "error", "warn", "notice", "info", "debug")
"""The levels of syslog's severities, 0 to 7."""
_WORDS_BY_LEVEL = {
    "trace": "trace verbose trc trce trac vrb finest finer silly",
    "debug": "debug dbg dbug debu fine",
    "info": "info information informational inf note ok",
    "notice": "notice",
    "warn": "warn warning wrn",
    "error": "error err erro eror severe fail",
    "critical": "critical crit fatal fata ftl panic pani dpanic alert emerg emergency",
}
_LEVEL_BY_WORD = {word: level for level, words in _WORDS_BY_LEVEL.items() for word in words.split()}
_AMBIGUOUS_WORDS = frozenset({"ok", "note", "fail", "silly"})
"""Words that mean a level only in a field or in brackets. Upper case alone does not make them a level."""
_TRUNCATED_WORDS = frozenset({"eror", "erro", "debu", "fata", "pani"})
"""Truncated level names that programs write. In a user's query they are typos."""
LEVEL_OFFSET_REGEX = "[+-][0-9]+"
"""Go's slog writes a level between two names as the lower name and an offset, such as `ERROR+4`."""
_LEVEL_OFFSET_PATTERN = re.compile(f"{LEVEL_OFFSET_REGEX}$")
_MAX_LISTED_OFFSET = 16
_COMMON_WORDS = frozenset({*LEVELS, "warning", "fatal"})
_LEVEL_BY_LETTER = {"V": "trace", "T": "trace", "D": "debug", "I": "info", "N": "notice", "W": "warn", "E": "error", "F": "critical", "C": "critical"}  # fmt: skip
_LEVEL_BY_SYMBOL = {**_LEVEL_BY_LETTER, "LOG": "info", "*": "notice", "#": "warn"}
_LEVEL_BY_STATUS_CLASS = {"1": "info", "2": "info", "3": "info", "4": "warn", "5": "error"}
_PINO_NUMBERS = {"10": "trace", "20": "debug", "30": "info", "40": "warn", "50": "error", "60": "critical"}
_SYSLOG_NUMBERS = {str(number): level for number, level in enumerate(SYSLOG_LEVELS)}
_DEFAULT_NUMBERS = {
    **_PINO_NUMBERS,
    # 0 and 1 are excluded, because more programs use them for debug or info than for an emergency.
    **{number: level for number, level in _SYSLOG_NUMBERS.items() if number > "1"},
    "100": "debug",
    "200": "info",
    "250": "notice",
    "300": "warn",
    "400": "error",
    **dict.fromkeys(("500", "550", "600"), "critical"),
}
"""The numeric levels of bunyan, pino, GELF and Monolog."""
_PYTHON_NUMBERS = {"10": "debug", "20": "info", "30": "warn", "40": "error", "50": "critical"}
_OTEL_NUMBERS = {
    str(index + 1): ("trace", "debug", "info", "warn", "error", "critical")[index // 4] for index in range(24)
}
_LEVEL_BY_HTTP_STATUS = {str(status): _LEVEL_BY_STATUS_CLASS[str(status)[0]] for status in range(100, 600)}
LEVEL_FIELDS: dict[str, dict[str, str]] = {
    **{name: {} for name in ("levelname", "level_name", "severity_text", "severitytext", "severity.text")},
    **dict.fromkeys(("level", "log.level", "severity", "loglevel", "log_level", "lvl", "@l", "@level", "_level"), _DEFAULT_NUMBERS),
    **{name: {} for name in ("record.level.name", "level.name", "fields.level", "@fields.level", "@fields.lvl", "error_severity", "s", "l")},
    "priority": _SYSLOG_NUMBERS,
    "levelno": _PYTHON_NUMBERS,
    **dict.fromkeys(("severitynumber", "severity_number", "severity.number"), _OTEL_NUMBERS),
    "detected_level": {},
    **dict.fromkeys(("status", "status_code", "statuscode", "response_code", "downstreamstatus", "http.response.status_code"), _LEVEL_BY_HTTP_STATUS),
    **dict.fromkeys(("response.status", "res.statuscode", "edgeresponsestatus", "httprequest.status"), _LEVEL_BY_HTTP_STATUS),
}  # fmt: skip
"""The lower-case names of fields that hold a level, most reliable first.

Each name maps to the meaning of numbers in that field.
"""

_LEVEL_KEY_REGEX = r"""\b(?i:level|lvl|severity(?:_?text)?|log[._]?level|levelname)(?:=|\\?": ?)\\?["']?"""
_KEY_VALUE_TEMPLATE = _LEVEL_KEY_REGEX + r"(?i:{word})\b"
_STATED_LEVEL_PATTERN = re.compile(rf"(?<![?&.]){_LEVEL_KEY_REGEX}([^\W\d_]{{1,14}}|\d{{1,4}})\b")
"""In a URL's query or in a nested field such as `player.level`, the key means something else."""
_FIELDS_START_PATTERN = re.compile(r"\{|[\w.@-]+=")
_WORD_MARKERS = (
    r"""(?:^|[^\w/="'-])(?:{upper})\d?(?:$|[^\w/=.-]|[.-]\s)""",  # ERROR, [WARN ], app.INFO:, ERRO[0001]
    r"(?:[\[<|]|\B\() ?(?:\w+:)?(?i:{word})\d? *[\])>|]",  # [error], [core:warn], [Note], <info>
    r"\d: (?:{upper})/",  # Celery
    _KEY_VALUE_TEMPLATE,  # logfmt, and truncated JSON
    r"(?:^|\t|[\d\]Z] +| - )(?i:{word})(?:: |\t| - )",  # .NET's fail:, zap's console, winston
    r"(?:^|\d:\d\d[\d.,:+Z-]*\]?\s+)(?i:{common})\d? ",
)
_LETTER_MARKERS = (
    r"^[{letter}](?:\d{{4}}){{1,2}} \d\d:",  # klog, glog
    r"[\dZ] [{letter}](?:! | \| )",  # Telegraf, etcd
    r"(?:\d +\d+|[+-]\d{{4}}) [{letter}] ",  # logcat, MongoDB before 4.4
    r"\[[{letter}](?:\] | \d\d)",  # Tornado, Jupyter, Beego
)
_SYMBOL_MARKERS = {
    "info": r"\bLOG:  ",  # PostgreSQL
    "notice": r"\d{4} \d\d:\d\d:\d\d\.\d{3} \* ",  # Redis
    "warn": r"\d{4} \d\d:\d\d:\d\d\.\d{3} # ",
}
_STATUS_MARKERS = (
    r'(?:\] "[^"]*|"[A-Z]{{3,8}} [^"]*)" [{status}]\d\d\b',  # the common log format, Envoy
    r"/[+-]?\d+/[+-]?\d+/[+-]?\d+ [{status}]\d\d\b",  # HAProxy
    r":\d\d \| [{status}]\d\d\b",  # Gin, Fiber
    r"\d\.\d{{3}} (?:-1 -1 )?[{status}]\d\d (?:\d{{3}}|-) \d+ \d+ \"",  # AWS load balancers
    r"\b(?:GET|POST|PUT|DELETE|PATCH|HEAD) /\S* [{status}]\d\d\b",  # morgan
    r"\(HTTP/\d\.\d [{status}]\d\d\b",  # uWSGI
)
_MAX_MARKER_OFFSET, _MAX_SCANNED_LENGTH, _MAX_GUESS_LENGTH = 160, 4_000, 80
_TOKEN_PATTERN = re.compile(r"[A-Za-z]+|[#*]")
_STATUS_MARKER_PATTERN = re.compile(rb'(?s:.*) (\d)\d\d$|\S+ (?:-1 -1 )?(\d)\d\d .*"$')
_LOGFMT_PATTERN = re.compile(r"[\w.@-]{1,40}=")
_EXCEPTION_PATTERN = re.compile(
    r"Traceback \(most recent|Exception in thread |Unhandled exception|\w{1,40}\.(?:errors|exceptions)\.[A-Z]\w{1,80}: "
    r"|(?:Caused by: |Uncaught )?[\w$.]{0,200}(?:Exception|Error)(?::|$| \[)"
)
_LEVEL_GUESS_REGEX = r"""(?:^|(?:\b(?:no|0|without))?[\s(\["'])(?:warn|warning|err|error|crit|critical|fatal|panic)(?:$|[\s:,;!)\]"']|\.\s|\.$)"""


def normalise_level_name(word: str) -> str:
    """Return the standard level for a level word or a pino number, or '' if it is not a level."""
    lowercase = word.strip().lower()
    return _LEVEL_BY_WORD.get(lowercase) or _PINO_NUMBERS.get(lowercase) or _parse_offset_level(lowercase)


def _parse_offset_level(lowercase: str) -> str:
    offset = _LEVEL_OFFSET_PATTERN.search(lowercase) if lowercase else None
    name = lowercase[: offset.start()] if offset else ""
    return _LEVEL_BY_WORD[name] if name in _COMMON_WORDS else ""


def parse_level_field(name: str, value: str) -> str:
    """Return the level that a field's value means, or '' if it means none.

    A field that is not in `LEVEL_FIELDS` is read like the field `level`.
    """
    # The journal writes PRIORITY in upper case. A lower-case `priority` is just as often the priority of a
    # task.
    level_by_number = {} if name == "priority" else LEVEL_FIELDS.get(name.lower(), _DEFAULT_NUMBERS)
    lowercase = value.strip().lower()
    # An outcome and not a level, such as `status: fail` for a test.
    if level_by_number is _LEVEL_BY_HTTP_STATUS and lowercase == "fail":
        return ""
    return (
        _LEVEL_BY_WORD.get(lowercase)
        or level_by_number.get(lowercase)
        or (
            ""
            if level_by_number is _LEVEL_BY_HTTP_STATUS
            else _LEVEL_BY_LETTER.get(value.rstrip("12345")) or _parse_offset_level(lowercase)
        )
    )


def find_stated_level(text: str) -> str:
    """Return the known or unknown level in JSON or logfmt, or ''. A sentence states none."""
    if not _FIELDS_START_PATTERN.match(text):
        return ""
    match = _STATED_LEVEL_PATTERN.search(text, 0, _MAX_SCANNED_LENGTH)
    return match[1] if match else ""


def is_level_at_least(level: str, min_level: str) -> bool:
    """Return whether `level` is known and is `min_level` or worse."""
    return normalise_level_name(level) in _list_levels_at_or_above(min_level)


def parse_requested_level(word: str) -> str:
    """Return the standard level for the level name in a query, or '' if the name is empty.

    Raises UnknownName if there is no such level.
    """
    if word and (not normalise_level_name(word) or word.lower() in _TRUNCATED_WORDS):
        raise UnknownName("log level", word, (*LEVELS, "warning", "fatal"))
    return normalise_level_name(word)


def list_level_words(min_level: str) -> list[str]:
    """Return every word that means `min_level` or a worse level."""
    return sorted(
        word for word, level in _LEVEL_BY_WORD.items() if level in _list_levels_at_or_above(min_level)
    )


def list_offset_levels(min_level: str) -> list[str]:
    """Return slog's usual names with an offset, for a store that compares whole values."""
    names = [level.upper() for level in ("warn", "error") if level in _list_levels_at_or_above(min_level)]
    return [f"{name}+{offset}" for name in names for offset in range(1, _MAX_LISTED_OFFSET + 1)]


def list_level_letters(min_level: str) -> list[str]:
    """Return every letter that means `min_level` or a worse level."""
    return list(_join_keys_for_levels(_LEVEL_BY_LETTER, _list_levels_at_or_above(min_level)))


def list_level_numbers(field: str, min_level: str) -> list[str]:
    """Return the numbers that mean `min_level` or a worse level in the given field."""
    return [
        number
        for number, level in LEVEL_FIELDS.get(field.lower(), _DEFAULT_NUMBERS).items()
        if level in _list_levels_at_or_above(min_level)
    ]


def build_level_marker_regex(levels: Collection[str], *, include_implied: bool = False) -> str:
    """Build an RE2 pattern for the markers of these levels.

    With `include_implied`, it also matches HTTP statuses and the symbols that Redis uses.
    """
    words = [word for word, level in _LEVEL_BY_WORD.items() if level in levels and word != "ok"]
    placeholders = {
        "word": "|".join(words),
        "upper": "|".join(word.upper() for word in words if word not in _AMBIGUOUS_WORDS),
        "common": "|".join(word for word in words if word in _COMMON_WORDS),
        "letter": _join_keys_for_levels(_LEVEL_BY_LETTER, levels),
        "status": _join_keys_for_levels(_LEVEL_BY_STATUS_CLASS, levels),
    }
    markers = [
        marker.format(**placeholders)
        for marker in (*_WORD_MARKERS, *_LETTER_MARKERS, *(_STATUS_MARKERS if include_implied else ()))
    ]
    symbol_markers = [
        marker
        for level, marker in _SYMBOL_MARKERS.items()
        if level in levels and (include_implied or level == "info")
    ]
    return "|".join([*markers, *symbol_markers])


def detect_line_level(text: str) -> tuple[str, bool]:
    """Return the level of a text line ('' if none), and whether the line marks it explicitly.

    An unmarked level is guessed from the words.
    """
    first_word = text[:12].lstrip("[ ").partition(" ")[0].rstrip(":]")
    if first_word.isupper() and (lowercase := first_word.lower()) in _COMMON_WORDS:
        return _LEVEL_BY_WORD[lowercase], True
    if is_indented_trace_row(text):
        return "", False
    text = text[:_MAX_SCANNED_LENGTH]
    encoded = text.encode(errors="replace")  # RE2 takes twice as long on a str as on bytes
    match = (
        compile_re2_pattern(_KEY_VALUE_REGEX).search(encoded) if _LOGFMT_PATTERN.match(text) else None
    ) or compile_re2_pattern(_ANY_MARKER_REGEX).search(encoded)
    if match and match.start() > _MAX_MARKER_OFFSET and not _STATUS_MARKER_PATTERN.match(match.group()):
        match = compile_re2_pattern(_KEY_VALUE_REGEX).search(encoded)
    if match:
        return _parse_level_marker(match.group()), True
    if _EXCEPTION_PATTERN.match(text):
        return "error", True
    guess = compile_re2_pattern(_LEVEL_GUESS_REGEX, ignore_case=True).search(encoded[:_MAX_GUESS_LENGTH])
    words = guess.group().strip(b" \t()[]\"':,;!.").split() if guess else []
    return (normalise_level_name(words[0].decode()) if len(words) == 1 else ""), False


@lru_cache(maxsize=1_024)
def _parse_level_marker(marker: bytes) -> str:
    if status := _STATUS_MARKER_PATTERN.match(marker):
        return _LEVEL_BY_STATUS_CLASS[(status[1] or status[2]).decode()]
    tokens = reversed(_TOKEN_PATTERN.findall(marker.decode(errors="replace")))
    return next(
        filter(None, (_LEVEL_BY_SYMBOL.get(token) or _LEVEL_BY_WORD.get(token.lower()) for token in tokens)),
        "",
    )


def is_indented_trace_row(text: str) -> bool:
    """Return whether a line is indented like a stack trace row.

    A right-aligned level name does not count as indentation.
    """
    return (
        text.startswith(("\t", "  ", " at "))
        and text.lstrip()[:12].partition(" ")[0] not in _UPPER_CASE_WORDS
    )


@cache
def build_level_prefilter_regex(min_level: str) -> str:
    """Build a case-insensitive pattern that matches every line at `min_level` or worse, also inside JSON.

    Return '' if no line can be ruled out.
    """
    if LEVELS.index(min_level) < LEVELS.index("warn"):
        return ""
    letters, statuses = (
        _join_keys_for_levels(_LEVEL_BY_LETTER, _list_levels_at_or_above(min_level)),
        _join_keys_for_levels(_LEVEL_BY_STATUS_CLASS, _list_levels_at_or_above(min_level)) or "5",
    )
    numbers = "|".join(dict.fromkeys([*list_level_numbers("level", min_level), *list_level_numbers("levelno", min_level), *list_level_numbers("severitynumber", min_level), "0", "1"]))  # fmt: skip
    alternatives = (
        rf"(?:\b|\dm|\\[tn])(?:{'|'.join(list_level_words(min_level))})\d?\b|error|exception|traceback",
        rf"\b[{letters}](?:\d{{4}}){{1,2}}\s\d\d:|[\dZ]\s[{letters}][!\s]|\[[{letters}][\]\s]",
        rf'(?:level|levelno|severity|lvl|priority|number|"[sl]|"@l)\\?":\s?\\?"?(?:{numbers}|[{letters}]\d?)\b',
        rf'(?:"|\|\s?|/[+-]?\d+|\.\d{{3}}|-1|\s/\S*|/\d\.\d)\s[{statuses}]\d\d(?:[\s)]|$|\\)|(?:status|code)\\?":\s?\\?"?[{statuses}]\d\d\b',
        r"<\d{1,3}>" + (r"|\d\s#\s" if min_level == "warn" else ""),
    )
    return "|".join(alternatives)


def list_level_fragments(min_level: str) -> list[str]:
    """List case-sensitive literals, one of which stands in every line that the prefilter is meant to pass.

    A level's word may be in small letters, in capitals, or capitalised.
    """
    levels = _list_levels_at_or_above(min_level)
    words = [*list_level_words(min_level), "exception", "traceback"]
    stems = [word for word in words if not any(other in word for other in words if other != word)]
    letters = _join_keys_for_levels(_LEVEL_BY_LETTER, levels)
    statuses = _join_keys_for_levels(_LEVEL_BY_STATUS_CLASS, levels) or "5"
    return [
        *(spelling for stem in stems for spelling in (stem, stem.title(), stem.upper())),
        *(f"{letter}{follower}" for letter in letters for follower in "012!] \t"),
        *(f"{space}{status}" for status in statuses for space in " \t"),
        *('":', "<", "#"),
    ]


def list_level_search_terms(min_level: str) -> tuple[list[str], list[str]]:
    """Return whole words and word prefixes to search for in a store that indexes words.

    A line at `min_level` or worse contains at least one of them.
    """
    letters = _join_keys_for_levels(_LEVEL_BY_LETTER, _list_levels_at_or_above(min_level)).lower()
    statuses = [
        f"{status_class}{status_suffix:02}"
        for status_class in _join_keys_for_levels(_LEVEL_BY_STATUS_CLASS, _list_levels_at_or_above(min_level))
        for status_suffix in range(32)
    ]
    pino_numbers = [
        number for number, level in _PINO_NUMBERS.items() if level in _list_levels_at_or_above(min_level)
    ]
    extra_words = ["499", "m"] if min_level == "warn" else []  # Redis begins its lines with `1:M`
    words = [
        *list_level_words(min_level),
        "traceback",
        "exception",
        *letters,
        *statuses,
        *pino_numbers,
        *extra_words,
    ]
    return words, [f"{letter}{digit}" for letter in letters for digit in "012"]


@cache
def _list_levels_at_or_above(min_level: str) -> Sequence[str]:
    return LEVELS[LEVELS.index(min_level) :]


def _join_keys_for_levels(level_by_key: dict[str, str], levels: Collection[str]) -> str:
    return "".join(key for key, level in level_by_key.items() if level in levels)


_UPPER_CASE_WORDS = frozenset(word.upper() for word in _COMMON_WORDS)
_ANY_MARKER_REGEX = build_level_marker_regex(LEVELS, include_implied=True)
_KEY_VALUE_REGEX = _KEY_VALUE_TEMPLATE.format(word="|".join(_LEVEL_BY_WORD))
