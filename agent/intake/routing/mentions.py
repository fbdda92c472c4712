"""Finds the configured clusters that a text names. It cannot tell what the text wants of them.

`cluster NAME` and `NAME cluster` name a place. A bare name does only if several clusters are configured, and only
after `in`, `on`, `at` or `from`, or at the start of the text before `:` or `,`. An alias or a label's value can take
the place of the name.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from interlock.agent.answers.turns import Turn
from interlock.agent.intake.model import Question, read_stored_question
from interlock.core.clusters.directory import ClusterDirectory
from interlock.tools.analysis.diagnose.inputs.names import extract_possible_object_names

OPTIONAL_QUOTE = "[`'\"]?"
_NOT_COMPOUND_TERM = r"(?!\s+(?:role|issuer|roles|autoscaler|ip|name|dns|domain|admin)\b)"


def list_placed_clusters(question: Question, directory: ClusterDirectory) -> tuple[str, ...]:
    """Return the clusters that the question names as a place, or else the one that its attachments name."""
    _, selectors = extract_cluster_mentions(question.text, directory)
    if selectors:
        return select_mentioned_clusters(selectors, directory)
    quoted_cluster = find_cluster_in_quotes(question, directory.names)
    return (quoted_cluster,) if quoted_cluster else ()


def list_mentioned_clusters(
    question: Question, previous_turns: Sequence[Turn], directory: ClusterDirectory
) -> tuple[str, ...]:
    """Return the clusters whose names stand anywhere in the question, or else in earlier questions.

    Earlier questions count back to the last turn that had a cluster of its own.
    """
    clusters = _find_cluster_words(question.text, directory) or list_placed_clusters(question, directory)
    for earlier_question in map(read_stored_question, reversed(previous_turns)):
        if clusters or earlier_question.cluster:
            break
        clusters = _find_cluster_words(earlier_question.text, directory)
    return clusters


def _find_cluster_words(text: str, directory: ClusterDirectory) -> tuple[str, ...]:
    if len(directory.names) < 2:
        return ()
    longest_first = sorted(directory.selectors, key=len, reverse=True)
    alternatives = "|".join(map(re.escape, longest_first))
    selectors = re.findall(rf"(?<![a-z0-9])(?:{alternatives})(?![a-z0-9])", text.lower())
    return directory.select_clusters(selectors) if selectors else ()


def extract_cluster_mentions(text: str, directory: ClusterDirectory) -> tuple[str, tuple[str, ...]]:
    """Return the question text without its cluster mentions, and the names, aliases and labels that it mentions."""
    remaining_text, mentioned_selectors = text, []
    for selector in sorted(directory.selectors, key=len, reverse=True):
        if selector not in remaining_text.lower():
            continue
        stripped_text = _compile_cluster_mention_pattern(
            selector, has_multiple_clusters=len(directory.names) > 1
        ).sub(" ", remaining_text)
        if stripped_text != remaining_text:
            mentioned_selectors.append(selector)
            remaining_text = stripped_text
    if not mentioned_selectors:
        return text, ()
    return " ".join(remaining_text.split()).replace(" ?", "?").replace(" ,", ",").strip(" ,:") or text, tuple(
        mentioned_selectors
    )


def select_mentioned_clusters(selectors: Sequence[str], directory: ClusterDirectory) -> tuple[str, ...]:
    """Return the clusters that all selectors match, as for `in prod in eu`, or else those that any matches."""
    if not selectors:
        return ()
    groups = [directory.select_clusters([selector]) for selector in selectors]
    common_clusters = tuple(name for name in groups[0] if all(name in group for group in groups))
    return common_clusters or directory.select_clusters(selectors)


def find_cluster_in_quotes(question: Question, cluster_names: Sequence[str]) -> str:
    """Return the cluster named in an attachment or in the alert post that started the thread.

    Return '' unless exactly one is named.
    """
    quoted_names = extract_possible_object_names(
        " ".join(quote.text for quote in question.quotes if quote.origin != "thread")
    )
    mentioned_clusters = [name for name in cluster_names if name.lower() in quoted_names]
    return mentioned_clusters[0] if len(mentioned_clusters) == 1 else ""


def _compile_cluster_mention_pattern(name: str, *, has_multiple_clusters: bool) -> re.Pattern[str]:
    name_pattern = rf"(?<![\w./-]){OPTIONAL_QUOTE}{re.escape(name)}{OPTIONAL_QUOTE}(?![\w/-]|\.\w)"
    prefix_pattern = r"(?:\b(?:in|on|at|of|for|from)\s+)?(?:\bthe\s+)?"
    alternatives = [
        rf"{prefix_pattern}\bcluster\s+(?:named\s+|called\s+)?{name_pattern}",
        rf"{prefix_pattern}{name_pattern}\s+cluster\b{_NOT_COMPOUND_TERM}",
    ]
    if has_multiple_clusters:
        alternatives.append(
            rf"{prefix_pattern}(?:\b(?:all|any|every|our)\s+)?{name_pattern}\s+(?:clusters?|environment|env|region)\b{_NOT_COMPOUND_TERM}"
        )
        alternatives.append(rf"\b(?:in|on|at|from)\s+{name_pattern}(?!\s+(?:namespace|ns|node)\b)")
        alternatives.append(rf"^\s*{name_pattern}\s*[:,]")
    return re.compile("|".join(alternatives), re.IGNORECASE)
