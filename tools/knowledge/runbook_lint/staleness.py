"""The `stale` check, which finds outdated pages.

A page is outdated if its last review is too old, if it mentions objects that no longer exist, or if a file
that it links to changed after the review.
"""

from __future__ import annotations

import os.path
import re
from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass
from datetime import date
from pathlib import Path
from urllib.parse import unquote

from interlock.core.errors import find_similar_names
from interlock.tools.knowledge.runbook_lint.commands import PLACEHOLDER, extract_shell_commands
from interlock.tools.knowledge.runbook_lint.links import iter_markdown_links
from interlock.tools.knowledge.runbook_lint.lint import check_pages_were_read, parse_last_review_date
from interlock.tools.knowledge.runbook_lint.model import FolderContents, LintFinding, LintReport, RunbookPage

DEFAULT_MAX_REVIEW_AGE_DAYS = 180
LastChangeLookup = Callable[[Path], date | None]
"""A function that returns the date of the last commit that changed a file, or None if the date is unknown."""
RESOURCE_BY_KIND_ALIAS: Mapping[str, str] = {
    **dict.fromkeys(("deployment", "deployments", "deploy", "deployment.apps"), "deployments"),
    **dict.fromkeys(("statefulset", "statefulsets", "sts"), "statefulsets"),
    **dict.fromkeys(("daemonset", "daemonsets", "ds"), "daemonsets"),
    **dict.fromkeys(("service", "services", "svc"), "services"),
    **dict.fromkeys(("cronjob", "cronjobs", "cj"), "cronjobs"),
    **dict.fromkeys(("configmap", "configmaps", "cm"), "configmaps"),
    **dict.fromkeys(("node", "nodes", "no"), "nodes"),
}
"""The resource for each kubectl spelling of a kind with stable object names.

Pods and jobs are omitted because they are short-lived.
"""
_OBJECT_NAME_PATTERN = re.compile(r"[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?$")


@dataclass(frozen=True)
class ObjectMention:
    """A Kubernetes object that a page mentions by its full name.

    `namespace` is '' if the page does not give one.
    """

    line: int
    kind: str
    namespace: str
    name: str


def find_stale_runbooks(
    contents: FolderContents,
    today: date,
    *,
    max_age_days: int = DEFAULT_MAX_REVIEW_AGE_DAYS,
    cluster_objects: Mapping[str, Collection[tuple[str, str]]] | None = None,
    get_last_change: LastChangeLookup | None = None,
) -> LintReport:
    """Report the outdated pages in `contents`.

    `max_age_days` is how long a review stays valid, measured up to `today`. `cluster_objects` maps each kind
    to the (namespace, name) pairs in the cluster. A kind that is not in the mapping is not checked, and None
    means that there is no cluster. `get_last_change` returns when a code file last changed; if it is None,
    code changes are not checked.
    """
    findings = list(check_pages_were_read(contents))
    for page in contents.pages:
        findings += [
            *_check_review_age(page, today, max_age_days),
            *_find_mentions_of_missing_objects(page, cluster_objects or {}),
            *_find_code_changed_since_review(page, contents, get_last_change),
        ]
    unchecked = (
        []
        if cluster_objects is not None
        else [
            "objects that pages name: `interlock runbooks stale` looks them up with --replay or --cluster-url"
        ]
    )
    unchecked += [] if get_last_change is not None else ["whether code changed since the review"]
    undated_count = sum(page.is_runbook and parse_last_review_date(page) is None for page in contents.pages)
    unchecked += [f"{undated_count} pages without a date of review"] if undated_count else []
    return LintReport(tuple(sorted(findings)), (*contents.notes, *unchecked), {"pages": len(contents.pages)})


def list_mentioned_objects(page: RunbookPage) -> list[ObjectMention]:
    """Return the objects that a page's kubectl commands name without a placeholder.

    Only namespaces and the kinds in `RESOURCE_BY_KIND_ALIAS` count.
    """
    page_commands, _ = extract_shell_commands(page.lines, page.code_blocks)
    kubectl_mentions = [
        mention
        for command in page_commands
        if command.argv[0] == "kubectl"
        for mention in _iter_kubectl_object_mentions(command.line, command.argv)
    ]
    return list(dict.fromkeys(kubectl_mentions))


def _iter_kubectl_object_mentions(line: int, argv: tuple[str, ...]) -> Iterator[ObjectMention]:
    words = argv[: argv.index("--")] if "--" in argv else argv
    namespace = _find_flag_value(words, ("-n", "--namespace"))
    if namespace and _OBJECT_NAME_PATTERN.match(namespace):
        yield ObjectMention(line, "namespaces", "", namespace)
    elif namespace:
        namespace = ""
    for index, word in enumerate(words):
        kind, slash, name = word.partition("/")
        if (
            not slash
            and word in RESOURCE_BY_KIND_ALIAS
            and index + 1 < len(words)
            and not words[index - 1].startswith("-")
        ):
            name = words[index + 1]
        if kind in RESOURCE_BY_KIND_ALIAS and _is_literal_object_name(name):
            yield ObjectMention(
                line,
                RESOURCE_BY_KIND_ALIAS[kind],
                "" if RESOURCE_BY_KIND_ALIAS[kind] == "nodes" else namespace,
                name,
            )


def _is_literal_object_name(name: str) -> bool:
    return bool(_OBJECT_NAME_PATTERN.match(name)) and PLACEHOLDER.lower() not in name


def _find_flag_value(words: tuple[str, ...], flags: tuple[str, ...]) -> str:
    for index, word in enumerate(words):
        name, _, value = word.partition("=")
        if name in flags:
            return value or (words[index + 1] if index + 1 < len(words) else "")
    return ""


def _check_review_age(page: RunbookPage, today: date, max_age_days: int) -> Iterator[LintFinding]:
    review_date = parse_last_review_date(page)
    if page.is_runbook and review_date is not None and (today - review_date).days > max_age_days:
        message = f"last reviewed {review_date}, {(today - review_date).days} days ago"
        yield LintFinding(page.path, 1, "old-review", message, f"ask {page.owner}" if page.owner else "")


def _find_mentions_of_missing_objects(
    page: RunbookPage, cluster_objects: Mapping[str, Collection[tuple[str, str]]]
) -> Iterator[LintFinding]:
    for mention in list_mentioned_objects(page):
        existing_objects = cluster_objects.get(mention.kind)
        if existing_objects is None or any(
            _matches_mentioned_object(mention, namespace, name) for namespace, name in existing_objects
        ):
            continue
        namespace_suffix = f" in {mention.namespace}" if mention.namespace else ""
        similar_names = find_similar_names(mention.name, {name for _, name in existing_objects})
        hint = f"did it become {similar_names[0]}?" if similar_names else ""
        message = f"the cluster has no {mention.kind.removesuffix('s')} {mention.name}{namespace_suffix}"
        yield LintFinding(page.path, mention.line, "gone", message, hint)


def _matches_mentioned_object(mention: ObjectMention, namespace: str, name: str) -> bool:
    return name == mention.name and mention.namespace in ("", namespace)


def _find_code_changed_since_review(
    page: RunbookPage, contents: FolderContents, get_last_change: LastChangeLookup | None
) -> Iterator[LintFinding]:
    review_date = parse_last_review_date(page)
    if get_last_change is None or review_date is None:
        return
    for line, target in iter_markdown_links(page.lines):
        full_path = os.path.normpath(page.folder / Path(page.path).parent / unquote(target).partition("#")[0])
        if full_path not in contents.files or full_path.lower().endswith(
            (".md", ".markdown", ".png", ".jpg", ".svg")
        ):
            continue
        change_date = get_last_change(Path(full_path))
        if change_date is not None and change_date > review_date:
            yield LintFinding(
                page.path,
                line,
                "code-changed",
                f"{target} was changed {change_date}, after the review of {review_date}",
            )
