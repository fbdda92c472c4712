"""Seeded answers of a model, each with the words that a person must read, and what a person reads on each surface."""

import random
import re
from dataclasses import dataclass
from html.parser import HTMLParser

from tests.fakes.slack_rules import texts_of

PHRASES = (
    "since {hour}:{minute}:07 UTC",
    "at {hour}:{minute} UTC on 3 Mar",
    "from 2026-03-01T{hour}:{minute}:07.250Z",
    "on 03/04/2026 at {hour}:{minute} Europe/Berlin",
    "in chg-4b9e4910{hour}{minute} of person:ana",
    "pod web-7d9f{minute}-x2k4q has 1,{minute}0.5 MiB",
    "with 0 */{hour} * * * as its schedule",
    "when a < b && c > d",
    "as <b>bold</b> and <pod-name> say",
    "for @here and <@U0ANA> and <!channel>",
    "see https://status.example/a_b?x={minute}",
    "Größe überschritten, ΔΕΝ λειτουργεί",
    "数据库连接在{hour}点失败",
    "الخدمة متوقفة 🔥",
    "Next: the replicas",
    "in __init__.py and /var/*/x/*.log",
)
LAYOUTS = (
    ("It began {0}, and {1}.", "It began {0}, and {1}."),
    ("**It holds** {0}, *not* {1}.", "It holds {0}, not {1}."),
    ("## About {0}", "About {0}"),
    ("> It said {0}.", "It said {0}."),
    ("- One {0}\n  - Two {1}", "One {0}\nTwo {1}"),
    ("Steps:\n\n0. Wait {0}\n1. Look {1}", "Steps:\n0.\nWait {0}\nLook {1}"),
    ("It prints `{0}`.", "It prints {0}."),
    ("```yaml\nnote: {0}\n  more: {1}\n```", "note: {0}\nmore: {1}"),
    ("| name | p99 in ms |\n|---|---|\n| a {0} | b {1} |", "name\np99 in ms\na {0}\nb {1}"),
    ("| check |\n|---|\n| `sort | uniq` {0} |", "check\nsort\nuniq\n{0}"),
    ("Read [the page](https://wiki.example/x) {0}.", "Read\nthe page\nhttps://wiki.example/x\n{0}."),
    ("Here is ![a graph](https://wiki.example/y.png) {0}.", "Here is\na graph\nhttps://wiki.example/y.png\n{0}."),
    ("[ERROR]: timeout", "[ERROR]\n: timeout"),
)  # fmt: skip
OPENING = "Plan: 3 to add since 13:21:07 UTC."
_LAYOUT_GAP = r"(?:[-•│|>#!()\[\]]|\d+\.|yaml)*"
_ORIGINAL_BY_ESCAPE = {"&lt;": "<", "(at)U": "@U", "<(at)channel": "<!channel", "(at)": "@", "[:]": ":"}
_MARK_PATTERN = re.compile(r"unverified:?|[\s*`]")


@dataclass(frozen=True)
class SeededAnswer:
    markdown: str
    fragments: tuple[str, ...]

    def find_first_change(self, shown_text):
        """Return the first fragment that is not shown right after the one before it, or ''."""
        text = normalize_text(shown_text)
        position = text.rfind(normalize_text(self.fragments[0]))
        for fragment in self.fragments:
            pattern = re.compile(_LAYOUT_GAP + "?" + re.escape(normalize_text(fragment)))
            if position < 0 or not (match := pattern.match(text, position)):
                return f"{fragment!r} is not at {text[max(position, 0) :][:120]!r}"
            position = match.end()
        return ""


def normalize_text(text):
    """Undo what may differ: escaping, defanged links, our marks, and the signs of Markdown's styles."""
    for escape, original in _ORIGINAL_BY_ESCAPE.items():
        text = text.replace(escape, original)
    return _MARK_PATTERN.sub("", text)


def generate_answer(seed, block_count):
    chance = random.Random(seed)
    blocks, fragments = [OPENING], [OPENING]
    layouts = chance.sample(LAYOUTS * (block_count // len(LAYOUTS) + 1), block_count)
    for markdown, words in layouts:
        numbers = {"hour": chance.randint(10, 23), "minute": chance.randint(10, 23)}
        phrases = [phrase.format(**numbers) for phrase in chance.sample(PHRASES, 2)]
        blocks.append(markdown.format(*phrases))
        fragments += words.format(*phrases).split("\n")
    return SeededAnswer("\n\n".join(blocks), tuple(fragments))


class _PageReader(HTMLParser):
    def __init__(self):
        super().__init__()
        self.texts = []

    def handle_starttag(self, tag, attributes):
        if tag == "time":  # The page's script rewrites this element.
            self.texts.append("your time")
        elif tag == "ol" and ("start", "0") in attributes:
            self.texts.append("0.")

    def handle_data(self, text):
        self.texts.append(text)


def read_page(markup):
    reader = _PageReader()
    reader.feed(markup)
    return "".join(reader.texts)


def read_slack_messages(messages):
    return "\n".join(text for message in messages for text in texts_of(message.get("blocks")))
