"""Builds the title and description of a pull request.

Threat: readers of a repository learn something that they may not read in the cluster. Or text from a log
mentions people, closes issues or runs a forge command. Mechanism: evidence is published only if it comes from
the repository itself, or the settings say that every reader may see its origin. Text that this module did not
write is redacted, put on one line and placed in a code fence. The title, which is also the commit message,
contains no such free text, or only plain words of it.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from fnmatch import fnmatchcase

from pydantic import BaseModel, ConfigDict, Field

from interlock.approvals.contract.model import Target
from interlock.approvals.pull_requests.repositories import Repository
from interlock.approvals.settings import ForgeSettings
from interlock.core.assessment.model import ChangeFinding
from interlock.core.clusters.object_diff import Diff, FieldChange, escape_invisible_chars
from interlock.core.drafts.preview import ChangePreview
from interlock.core.errors import BadInput
from interlock.core.text.linear_regex import compile_linear

MAX_TEXT_LENGTH = 500
MAX_EVIDENCE_QUOTES = 10
_MAX_TITLE_LENGTH = 250
"""Maximum length of a title. The forges accept 255 characters."""
_SAFE_WORD_PATTERN = compile_linear(r"[A-Za-z0-9][A-Za-z0-9._+-]{0,63}")
_UNSAFE_TITLE_PATTERN = compile_linear(r"(?i)(?:[^\pL\pN_.,'=%()+-]|\bGH-)+")
_TICKET_REGEX = r"[A-Z][A-Z0-9]{1,9}-[0-9]{1,9}"
_TICKET_PATTERN = compile_linear(rf"\[{_TICKET_REGEX}\]:?|{_TICKET_REGEX}:")
_COMMIT_TYPE_PATTERN = compile_linear(r"[A-Za-z]{1,20}(?:\([A-Za-z0-9_.,/-]{1,60}\))?!?:")
_MAX_FORGE_TITLE_LENGTH = 255
_MAX_LISTED_DIFFERENCES = 60
_MAX_LISTED_FINDINGS = 20
_FIELD_LABELS = {
    "replicas": "replicas",
    "minReplicas": "min replicas",
    "maxReplicas": "max replicas",
    "image": "image",
}


class Quote(BaseModel):
    """One line of evidence and its origin."""

    model_config = ConfigDict(extra="forbid", frozen=True, strict=True)

    origin: str = Field(
        pattern=r"^[a-z]+:\S{1,200}$",
        description="such as cluster:prod/shop, logs:loki, repository:acme/gitops",
    )
    text: str = Field(min_length=1, max_length=MAX_TEXT_LENGTH, description="what was seen")


def build_pull_request_title(target: Target, changes: Sequence[FieldChange]) -> str:
    """Build a title such as `Set memory limit to 256Mi for shop/web in prod`."""
    suffix = format_title_suffix(target)
    return (
        f"Set {', '.join(map(_describe_field_change, changes))}"[: _MAX_TITLE_LENGTH - len(suffix)] + suffix
    )


def format_title_suffix(target: Target) -> str:
    """Return the last part of a title, which names the target object."""
    return f" for {target.namespace}/{target.name[:70]} in {' '.join(target.cluster.split())[:50]}"


def build_pull_request_description(
    repository: Repository,
    redact: Callable[[str], str],
    *,
    diff: Diff,
    cause: str,
    evidence: Sequence[Quote],
    checks: Sequence[str],
    harms: Sequence[ChangeFinding] = (),
) -> str:
    """Build the description of a pull request in Markdown. It starts with the `harms`, which are worst first."""
    quotes = [
        quote.text
        for quote in evidence
        if can_publish_origin(quote.origin, repository.name, repository.settings)
    ]
    sections = {
        **(_build_findings_section(harms, verdict=harms[0].level) if harms else {}),
        "Change": [f"{change.dotted_path}: {change.before} -> {change.after}" for change in diff.changes],
        "Cause": [cause] if cause.strip() else [],
        "Evidence": quotes,
        "Checked": checks,
    }
    blocks = [_render_fenced_section(name, lines, redact) for name, lines in sections.items() if lines]
    if withheld_count := len(evidence) - len(quotes):
        blocks.append(
            f"Evidence left out because not every reader of this repository may see it: {withheld_count}.\n"
        )
    return "\n".join(blocks)


def can_publish_origin(origin: str, repository: str, settings: ForgeSettings) -> bool:
    """Return whether every reader of a repository may see text from this origin."""
    return any(
        fnmatchcase(origin, pattern) for pattern in (f"repository:{repository}", *settings.readers_may_see)
    )


def build_draft_title(text: str) -> str:
    """Reduce a title to words that cannot mention people, link to issues or skip CI.

    It keeps a ticket such as `[PAY-12]`, and a leading commit type such as `fix(api):`.
    """
    safe_words: list[str] = []
    is_leading = True
    for word in text.split():
        is_ticket = bool(_TICKET_PATTERN.fullmatch(word))
        is_convention = is_ticket or (is_leading and bool(_COMMIT_TYPE_PATTERN.fullmatch(word)))
        if is_convention and "gh-" not in word.lower():
            safe_words.append(word)
        else:
            safe_words += _UNSAFE_TITLE_PATTERN.sub(lambda _: " ", word).split()
        is_leading = is_leading and is_ticket
    return " ".join(safe_words)[:_MAX_TITLE_LENGTH].strip() or "Edit files"


def add_commit_prefix(title: str, prefix: str) -> str:
    """Start a title with the prefix, unless it does already, or has its own commit type in the prefix's place."""
    has_own_type = all(
        _COMMIT_TYPE_PATTERN.fullmatch(text) for text in (prefix.strip(), title.partition(" ")[0])
    )
    if has_own_type or title.startswith(prefix):
        return title
    if len(prefix + title) > _MAX_FORGE_TITLE_LENGTH:
        raise BadInput(
            "the title is too long for the forge", hint="shorten approvals.forges.NAME.commit_prefix"
        )
    return prefix + title


def build_draft_description(preview: ChangePreview, redact: Callable[[str], str]) -> str:
    """Describe a draft in Markdown. It starts with the worst finding, because forges cut a long text at its end.

    Of a Terraform plan it has only the findings, because the rest comes from the state.
    """
    differences = [
        f"{effect.environment}: {difference.format_line()}"[:MAX_TEXT_LENGTH]
        for effect in preview.effects
        for difference in effect.differences
    ]
    effect_lines = differences[:_MAX_LISTED_DIFFERENCES]
    omitted_count = (
        len(differences) - len(effect_lines) + sum(effect.omitted_count for effect in preview.effects)
    )
    if omitted_count:
        effect_lines.append(f"and {omitted_count} more")
    if not preview.is_complete:
        effect_lines.append("a part of the effect could not be previewed")
    assessment = preview.complete_assessment()
    verdict = "no rule objects; read the diff" if preview.is_complete else "incomplete"
    if assessment.is_harmful:
        verdict = assessment.findings[0].level
    sections = {
        **_build_findings_section(assessment.findings, verdict=verdict),
        "Files": [f"{file.operation} {file.path}" for file in preview.files],
        "Effect": effect_lines,
    }
    blocks = [_render_fenced_section(name, lines, redact) for name, lines in sections.items() if lines]
    if not assessment.findings:
        blocks.insert(0, f"Verdict: {verdict}.\n")
    return "\n".join(blocks)


def _build_findings_section(findings: Sequence[ChangeFinding], *, verdict: str) -> dict[str, list[str]]:
    environments_by_sentence: dict[str, list[str]] = {}
    for finding in findings:
        environments_by_sentence.setdefault(finding.format_sentence(), []).append(finding.environment)
    lines = []
    for sentence, environments in environments_by_sentence.items():
        names = ", ".join(sorted(set(environments) - {"", "default"}))
        line = f"{sentence} ({names})" if names else sentence
        lines.append(line[:MAX_TEXT_LENGTH])
    if len(lines) > _MAX_LISTED_FINDINGS:
        lines[_MAX_LISTED_FINDINGS:] = [f"and {len(lines) - _MAX_LISTED_FINDINGS} more"]
    return {f"Findings (verdict: {verdict})": lines}


def _render_fenced_section(heading: str, lines: Sequence[str], redact: Callable[[str], str]) -> str:
    # A line that begins with a dash cannot close the code fence or be a forge command.
    bullets = "".join(
        f"- {' '.join(escape_invisible_chars(' '.join(redact(line).split())).split())}\n" for line in lines
    )
    return f"{heading}:\n```\n{bullets}```\n"


def _describe_field_change(change: FieldChange) -> str:
    *parent_keys, field_name = change.path
    new_value = str(change.after)
    if parent_keys[-1:] in (["limits"], ["requests"]) and _SAFE_WORD_PATTERN.fullmatch(field_name):
        label = f"{field_name} {parent_keys[-1].removesuffix('s')}"
    elif field_name in _FIELD_LABELS:
        label, new_value = _FIELD_LABELS[field_name], new_value.partition("@")[0].rpartition(":")[2]
    else:
        return "an earlier value"
    return f"{label} to {new_value}" if _SAFE_WORD_PATTERN.fullmatch(new_value) else label
