"""Reads what of a plan is asked about: what it destroys, opens, counts, or does to one thing."""

from __future__ import annotations

import re
from typing import Literal

Detail = Literal["who", "lost", "destroyed", "opened", "dependents", "permissions", "count", ""]
_DETAILS: tuple[tuple[Detail, str], ...] = (
    ("who", r"\bwho (?:has |have )?(?:approv|appli|review|made|ran|wrot|chang)\w*"),
    (
        "lost",
        r"\b(?:los[est]\w*|delet\w*|destroy\w*|wip\w+) (?:any |our |the |my )?(?:data|anything that holds data)\b|\bdata ?loss\b",
    ),
    (
        "dependents",
        r"\b(?:what|who|which \w+|anything) (?:else )?(?:depends?|relies|rely) on\b|\bdependents\b",
    ),
    ("destroyed", r"\b(?:destroy|delet|remov)\w*|\bgo(?:es)? away\b"),
    ("opened", r"\b(?:internet|public(?:ly)?|exposed?|exposes|open to (?:all|the world|everybody))\b"),
    ("permissions", r"\b(?:iam|permissions?|rbac|roles?)\b"),
    ("count", r"\bhow many\b"),
)
_CAUSE = re.compile(
    r"\bwhy (?:does|do|will|would|is|must) (?:terraform|tofu|opentofu|the plan|this plan|it) (?:want(?:s|ing)? to |going to |have to |need to )?"
    r"(?:replac|recreat|re-creat|destroy|delet)\w* (?:the |my |our )?(?P<about>\S.*)",
    re.IGNORECASE,
)
_OF_WORKSPACE = re.compile(
    r"\b(?:would|will|is going to) (?:be )?(?:destroy|delet|replac|recreat)\w*",
    re.IGNORECASE,
)
_ADDRESS = re.compile(
    r"(?<![\w.-])(?:module\.[\w.-]+\.)?[a-z][a-z0-9]*_[a-z0-9_]+(?:\.[\w-]+)?(?:\[[^\]\s]+\])?"
)


def plan_detail(text: str) -> Detail:
    """Which part of a plan these words ask for; '' for the whole."""
    return next((name for name, pattern in _DETAILS if re.search(pattern, text, re.IGNORECASE)), "")


def asked_cause(words: str, workspace: str) -> str:
    """The thing whose replacement is to be explained: `why does terraform want to recreate the database in prod`."""
    match = _CAUSE.search(words)
    if not match:
        return ""
    place = rf"\s+(?:in|of|on) (?:the )?{re.escape(workspace)}\b.*" if workspace else r"$^"
    return re.sub(place, "", match["about"], flags=re.IGNORECASE)


def asks_of_workspace(words: str, workspace: str) -> bool:
    """Whether words without `plan` ask what would happen in a workspace that they name."""
    return bool(workspace) and _OF_WORKSPACE.search(words) is not None


def address_in(text: str) -> str:
    """The address or type that a question names, such as `aws_db_instance.orders`."""
    match = _ADDRESS.search(text)
    return match[0] if match else ""
