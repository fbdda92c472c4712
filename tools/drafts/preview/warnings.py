"""Finds the likely mistakes of a change, and what its preview leaves out."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from posixpath import basename

from interlock.core.drafts.preview import PreviewWarning
from interlock.core.evidence.gaps import Gap
from interlock.core.evidence.good_news import GoodNews, conclude_good_news
from interlock.core.hcl.blocks import parse_hcl_file
from interlock.core.redaction.markers import MARKER_TEXT_PATTERN, has_secret_marker
from interlock.core.text.wording import format_name_list
from interlock.tools.drafts.editing.files import ChangedFile
from interlock.tools.drafts.preview.comments import changes_only_plain_comments
from interlock.tools.drafts.preview.targets import TERRAFORM_DEPLOYERS
from interlock.tools.drafts.preview.units import UnitComparison, get_top_key
from interlock.tools.rendering.basis.environments import (
    DEFAULT_ENVIRONMENT,
    find_environment_word,
    matches_environment,
)
from interlock.tools.rendering.kubernetes.helm import HelmRelease
from interlock.tools.rendering.kubernetes.helmfile import HelmfileEnvironment
from interlock.tools.rendering.kubernetes.objects import is_manifest_file
from interlock.tools.rendering.terraform.named_files import DOCUMENT_SUFFIXES

INERT_FILE_NAMES = (".gitignore", "LICENSE", "LICENSE.txt", "NOTICE", "COPYING")


def iter_error_warnings(
    files: Sequence[ChangedFile], units: Sequence[UnitComparison]
) -> Iterator[PreviewWarning]:
    errors = [file.find_new_syntax_error() for file in files]
    errors += _group_messages((unit.label, unit.error) for unit in units)
    return (PreviewWarning(kind="invalid", text=error) for error in errors if error)


def iter_environment_warnings(
    files: Sequence[ChangedFile], units: Sequence[UnitComparison], named_environments: Sequence[str]
) -> Iterator[PreviewWarning]:
    changed_names = {unit.pair.target.environment for unit in units if unit.differences}
    doubtful_names = {unit.pair.target.environment for unit in units if unit.gap or unit.error}
    unread_paths = (
        file.path
        for file in files
        if not file.path.endswith(DOCUMENT_SUFFIXES) and not list_readers(file, units)
    )
    doubtful_names.update(filter(None, map(find_environment_word, unread_paths)))
    names = sorted(changed_names | doubtful_names)
    for name in names:
        if matches_environment(name, named_environments) or (
            name == DEFAULT_ENVIRONMENT and not named_environments
        ):
            continue
        verb = "changes" if name in changed_names else "may change"
        text = f"this {verb} {name}, which the request does not name"
        if name == DEFAULT_ENVIRONMENT:
            text = f"this {verb} code that belongs to no single environment"
        yield PreviewWarning(kind="unnamed-environment", text=text, environment=name)
    if names and DEFAULT_ENVIRONMENT not in names:
        for request in named_environments:
            if not any(matches_environment(name, [request]) for name in names):
                yield PreviewWarning(
                    kind="unchanged-environment",
                    text=f"no change was found in {request}",
                    environment=request,
                )


def iter_no_effect_warnings(
    files: Sequence[ChangedFile], units: Sequence[UnitComparison]
) -> Iterator[PreviewWarning]:
    used_keys = {key for unit in units for key, is_used in unit.key_uses.items() if is_used}
    unused_keys = {key for unit in units for key in unit.key_uses} - used_keys
    unproven_paths = {
        path for unit in units if not _can_prove_no_effect([unit]) for path in unit.pair.changed_paths
    }
    unused_keys -= {
        key for unit in units if unit.pair.changed_paths & unproven_paths for key in unit.key_uses
    }
    for file in files:
        readers = list_readers(file, units)
        if not readers or file.path.endswith(DOCUMENT_SUFFIXES) or not _can_prove_no_effect(readers):
            continue
        unused_keys |= _find_undeclared_variables(file, readers)
        if not any(unit.differences for unit in readers) and not _describe_hidden_change(file):
            yield PreviewWarning(
                kind="no-effect", text=f"the edit of {file.path} changes no rendered object or argument"
            )
    # Without their numbers, different addresses render alike.
    if unused_keys and not any(file.find_address_change() for file in files):
        text = f"no effect was found for {format_name_list(sorted(unused_keys))}: check the spelling and the nesting"
        yield PreviewWarning(kind="no-effect", text=text)


def _can_prove_no_effect(units: Sequence[UnitComparison]) -> bool:
    gaps = [Gap("code", "not_rendered", text) for unit in units if (text := unit.gap or unit.error)]
    return isinstance(conclude_good_news("no effect", gaps), GoodNews)


def iter_address_warnings(files: Sequence[ChangedFile]) -> Iterator[PreviewWarning]:
    """Name the people who are added or removed. The caller redacts the text."""
    for file in files:
        if not file.path.endswith(DOCUMENT_SUFFIXES) and (change := file.find_address_change()):
            yield PreviewWarning(kind="addresses", text=change.summary)


def iter_gaps(files: Sequence[ChangedFile], units: Sequence[UnitComparison]) -> Iterator[str]:
    yield from _group_messages((unit.label, unit.gap) for unit in units)
    for file in files:
        if gap := describe_file_gap(file, units):
            yield f"{file.path}: {gap}"


def describe_file_gap(file: ChangedFile, units: Sequence[UnitComparison]) -> str:
    """Say what the units do not show of a file's change. Return '' if they show all of it."""
    if file.path.endswith(DOCUMENT_SUFFIXES):
        return ""
    readers = list_readers(file, units)
    if not readers:
        return "no chart, overlay or Terraform root was found that reads it"
    if hidden_change := _describe_hidden_change(file):
        return hidden_change
    if not any(unit.differences or unit.key_uses or unit.error or unit.gap for unit in readers):
        return "an effect on values that are unknown before deployment"
    return ""


def is_inert_edit(file: ChangedFile, units: Sequence[UnitComparison]) -> bool:
    """Return whether an edit is known to deploy nothing. Charts and Terraform can embed any file unseen."""
    readers = list_readers(file, units)
    if not readers:
        return basename(file.path) in INERT_FILE_NAMES
    targets = [unit.pair.target for unit in readers]
    if any(isinstance(target, HelmRelease) or target.deployer in TERRAFORM_DEPLOYERS for target in targets):
        return False
    if not is_manifest_file({file.path: file.after or b""}, file.path):
        return False
    return changes_only_plain_comments(file.path, file.before, file.after)


def list_readers(file: ChangedFile, units: Sequence[UnitComparison]) -> list[UnitComparison]:
    """Return the units that read a file, and those to which a parent passes changed values."""
    readers = [unit for unit in units if file.path in unit.pair.changed_paths]
    if readers:
        readers += [unit for unit in units if not unit.pair.changed_paths]
    return [
        unit
        for unit in readers
        if unit.differences or unit.error or not isinstance(unit.pair.target, HelmfileEnvironment)
    ]


def _describe_hidden_change(file: ChangedFile) -> str:
    """Say which part of a file's change the rendered objects cannot show. Return '' if there is none."""
    diff = file.build_diff(context=0).diff
    content = file.after or file.before or b""
    has_hidden_kind = re.search(rb"(?m)^kind: *(?:CustomResourceDefinition|Secret)\b", content)
    has_personal_change = bool(MARKER_TEXT_PATTERN.search(diff) or (not diff and file.find_address_change()))
    if has_hidden_kind or has_secret_marker(diff) or "ENC[" in diff or not (diff or has_personal_change):
        return "secrets and the schemas of custom resources are not compared"
    if has_personal_change:
        return "e-mail addresses and IBANs are compared in the file, but not in what it renders"
    return ""


def _find_undeclared_variables(file: ChangedFile, readers: Sequence[UnitComparison]) -> set[str]:
    if not file.path.endswith(".tfvars"):
        return set()
    declared_names = {
        get_top_key(setting.key)
        for unit in readers
        for setting in unit.after.settings
        if setting.subject == "var"
    }
    return _list_variable_names(file.redacted_after) - _list_variable_names(file.before) - declared_names


def _list_variable_names(content: bytes | None) -> set[str]:
    block = parse_hcl_file(content, "variables") if content else None
    return set(block.attributes) if block else set()


def _group_messages(labelled_messages: Iterable[tuple[str, str]]) -> list[str]:
    labels_by_message: dict[str, list[str]] = {}
    for label, message in labelled_messages:
        if message:
            labels_by_message.setdefault(message, []).append(label)
    return [f"{format_name_list(labels)}: {message}" for message, labels in labels_by_message.items()]
