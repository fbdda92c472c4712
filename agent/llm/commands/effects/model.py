"""The effect of a command, and the rules that find it."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass, field
from enum import IntEnum

OMITTED_NAME = "its target"
_PLAIN_NAME_PATTERN = re.compile(r"[\w./$~:@*,= {}\[\]\"-]{1,100}")
_NO_TARGET_PATTERN = re.compile(r"(?:-[\w-]+)?")


class Effect(IntEnum):
    """What a command does, from the least to the most alarming."""

    READS = 0
    CHANGES = 1
    UNKNOWN = 2
    MAY_DESTROY = 3
    """The command is unknown, and one of its words is a destructive verb."""
    DESTROYS = 4


@dataclass(frozen=True)
class Judgement:
    """An effect. `consequence` completes "This ..."; for an unknown effect it names what was not judged."""

    effect: Effect
    consequence: str = ""
    affects_data: bool = True
    """False if what the command destroys is not known to be stored data."""
    runs_download: bool = False
    lacks_target: bool = False
    """True if the command fails as written, because it names nothing to destroy."""
    is_loss_likely: bool = True
    """False if the command destroys only named things, of which nothing says that they hold data."""
    command: str = field(default="", compare=False)

    def describe_effect(self) -> str:
        """Return a sentence that names the target. If the consequence does not, it quotes the command."""
        subject = quote_name(self.command)
        if "`" in self.consequence or subject == OMITTED_NAME:
            subject = "This"
        return f"{subject} {self.consequence}."

    @property
    def destroys_data(self) -> bool:
        return self.effect is Effect.DESTROYS and self.affects_data

    @property
    def needs_warning(self) -> bool:
        return bool(self.consequence) and self.effect is not Effect.UNKNOWN


@dataclass(frozen=True)
class EffectRule:
    """The effect of the commands that start with `pattern`. Its first group fills `{}` in `consequence`."""

    pattern: str
    effect: Effect
    consequence: str = ""
    affects_data: bool = True
    needs_target: bool = False


def apply_first_rule(rules: Iterable[EffectRule], text: str, flags: int = 0) -> Judgement | None:
    """Return the judgement of the first rule that matches whole words at the start of the text."""
    for rule in rules:
        if match := re.match(rf"(?:{rule.pattern})(?![\w-])", text, flags | re.DOTALL):
            names = [quote_name(name) for name in match.groups("")]
            target = match[1] if names else text[match.end() :]
            return Judgement(
                rule.effect,
                rule.consequence.format(*names),
                affects_data=rule.affects_data,
                lacks_target=rule.needs_target and bool(_NO_TARGET_PATTERN.fullmatch(target)),
            )
    return None


def quote_name(name: str) -> str:
    """Format a name for a warning. Text that could act as Markdown is left out."""
    name = name.strip(" \"'`")
    if _PLAIN_NAME_PATTERN.fullmatch(name):
        return f"`{name}`"
    return OMITTED_NAME
