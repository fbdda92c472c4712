"""Handles the findings that a team has accepted in a file in its repository.

Each acceptance has a reason, an owner and an expiry date.

An accepted finding stays in the review as a note. The finding that a plan is incomplete cannot be accepted.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from datetime import date
from pathlib import Path

from pydantic import Field, ValidationError

from interlock.core.errors import BadInput
from interlock.core.formats.text_file import read_text_file
from interlock.core.own_files.file_format import FileFormat
from interlock.core.own_files.mistakes import RepeatedKey
from interlock.core.own_files.reader import parse_own_yaml
from interlock.core.strict_model import StrictModel
from interlock.tools.iac.terraform.review.model import ReviewFinding
from interlock.tools.iac.terraform.review.rules.table import get_review_rule_descriptions

ACCEPTANCE_FILE_NAME = ".interlock-accept.yaml"
_MAX_ACCEPTANCE_DAYS = 366
_FORMAT_HINT = "each entry has rule, address, reason, owner and expires: `interlock manual guides/terraform`"


class Acceptance(StrictModel):
    """One entry of the acceptance file.

    `*` in `address` matches any text. If `text` is set, only findings that contain this text are accepted.
    """

    rule: str
    address: str = Field(min_length=1, max_length=500)
    reason: str = Field(min_length=1, max_length=500)
    owner: str = Field(min_length=1, max_length=200)
    expires: date
    text: str = ""

    def matches_finding(self, finding: ReviewFinding) -> bool:
        """Return whether this acceptance applies to the finding."""
        first_segment, *later_segments = self.address.split("*")
        # Atomic groups match each segment at its first position without backtracking, so matching takes
        # linear time.
        pattern = re.escape(first_segment) + "".join(
            f"(?>.*?{re.escape(segment)})" for segment in later_segments[:-1]
        )
        pattern += f".*{re.escape(later_segments[-1])}" if later_segments else ""
        return (
            finding.rule == self.rule
            and self.text in finding.text
            and bool(re.fullmatch(pattern, finding.address))
        )


def find_acceptance_file(code_folder: Path | None, top_folder: Path | None = None) -> Path | None:
    """Return the nearest acceptance file in the code folder or its parents, or None.

    The search stops at `top_folder`, or at the repository root if `top_folder` is not given. If that folder
    is not above the code, only the code folder is searched. Symbolic links are ignored.
    """
    candidates = list_acceptance_paths(code_folder, top_folder)
    return next((file for file in candidates if file.is_file() and not file.is_symlink()), None)


def list_acceptance_paths(code_folder: Path | None, top_folder: Path | None) -> list[Path]:
    """Return the places where an acceptance file can be, nearest first."""
    if code_folder is None:
        return []
    folders = [code_folder.resolve(), *code_folder.resolve().parents]
    top_indexes = (
        index
        for index, folder in enumerate(folders)
        if (folder == top_folder.resolve() if top_folder else (folder / ".git").exists())
    )
    return [folder / ACCEPTANCE_FILE_NAME for folder in folders[: next(top_indexes, 0) + 1]]


def read_acceptances(path: Path, today: date) -> list[Acceptance]:
    """Read and validate the entries of an acceptance file.

    Raises BadInput, with the entry and its fault, if the file is invalid.
    """
    text = read_text_file(path, "the accepted findings")
    try:
        entries = parse_own_yaml(text, path.name, FileFormat(is_all_text=True)).value or []
    except RepeatedKey:
        raise
    except BadInput:
        raise BadInput(f"{path.name} is no YAML", hint=_FORMAT_HINT) from None
    if not isinstance(entries, list):
        raise BadInput(f"{path.name} is no list", hint=_FORMAT_HINT)
    return [
        _validate_acceptance(entry, f"entry {number} of {path.name}", today)
        for number, entry in enumerate(entries, 1)
    ]


def _validate_acceptance(entry: object, entry_label: str, today: date) -> Acceptance:
    try:
        acceptance = Acceptance.model_validate(entry)
    except ValidationError as error:
        first_error = error.errors()[0]
        raise BadInput(
            f"{entry_label}: {'.'.join(map(str, first_error['loc']))}: {first_error['msg']}",
            hint=_FORMAT_HINT,
        ) from None
    acceptable_rules = [rule for rule in get_review_rule_descriptions() if rule != "incomplete"]
    if acceptance.rule not in acceptable_rules:
        raise BadInput(
            f"{entry_label}: the rule {acceptance.rule!r} cannot be accepted",
            hint=f"one of {', '.join(acceptable_rules)}",
        )
    if (acceptance.expires - today).days > _MAX_ACCEPTANCE_DAYS:
        raise BadInput(
            f"{entry_label} expires in more than a year", hint="choose an earlier day, and decide again then"
        )
    return acceptance


def apply_acceptances(
    finding: ReviewFinding, acceptances: Sequence[Acceptance], today: date
) -> ReviewFinding:
    """Return the finding as a note if a valid acceptance matches it.

    If the acceptance has expired, the finding keeps its level and its `fix` reports the expiry.
    """
    matching_acceptances = [
        acceptance
        for acceptance in acceptances
        if finding.level != "note" and acceptance.matches_finding(finding)
    ]
    if not matching_acceptances:
        return finding
    latest = max(matching_acceptances, key=lambda acceptance: acceptance.expires)
    if latest.expires < today:
        return finding.model_copy(
            update={"fix": f"its acceptance by {latest.owner} expired on {latest.expires}"}
        )
    acceptance_text = f"accepted by {latest.owner} until {latest.expires} (otherwise {finding.level}): {' '.join(latest.reason.split())}"
    return finding.model_copy(update={"level": "note", "accepted": acceptance_text})
