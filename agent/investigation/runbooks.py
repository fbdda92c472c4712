"""Plans the search of the runbooks that precedes a question's first model request."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence

from pydantic import JsonValue

from interlock.agent.intake.words import extract_content_words
from interlock.core.formats.json_view import JsonView
from interlock.index.links.address import extract_alert_runbook_link, iter_links_in_query
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.knowledge.runbook_search import RunbookScope

_MIN_OWN_WORDS = 3
"""A question with fewer content words, such as "and on staging?", gets its subject from the text before it."""
_MAX_TEXT_CHARS = 1_000
_MAX_LINKS = 8


def build_runbook_query(
    question: str,
    *,
    alert: Mapping[str, JsonValue] | None,
    quoted_texts: Sequence[str],
    previous_question: str,
) -> str:
    """Return the words of a question or alert, with the links that it or its quotes contain."""
    texts = [question]
    if alert:
        texts += _list_alert_texts(JsonView(dict(alert)))
    elif len(extract_content_words(question)) < _MIN_OWN_WORDS and not any(iter_links_in_query(question)):
        texts += [previous_question, *quoted_texts[:1]]
    words = " ".join(map(_take_first_words, texts))
    links = dict.fromkeys(
        text[mention.start : mention.end][:_MAX_TEXT_CHARS]
        for text in (*texts, *quoted_texts)
        for mention in iter_links_in_query(text)
        if mention.link not in words
    )
    return " ".join([*words.split(), *list(links)[:_MAX_LINKS]])


def choose_runbook_scope(
    library: KnowledgeBase, query: str, *, is_shared: bool, can_send: Callable[[str], bool]
) -> RunbookScope | None:
    """Return what an unasked search may cover, or None if that is nothing. `can_send` tests a source's label."""
    sendable_labels = set(filter(can_send, {source.label for source in library.folders}))
    # The shipped pages give general advice, which a model would repeat instead of finding the cause.
    library = library.select_sources(sendable_labels, use_shipped_runbooks=False)
    has_runbooks = any(source.kind != "iac" for source in library.folders)
    if not has_runbooks and not any(mention.is_runbook for mention in iter_links_in_query(query)):
        return None
    strict_folders = list_restricted_folders(library) if is_shared else frozenset()
    return RunbookScope(library, strict_folders, is_unasked=True)


def list_restricted_folders(library: KnowledgeBase) -> frozenset[str]:
    """Return the folders whose pages hide an answer from a channel's other members."""
    return frozenset(str(source.path) for source in library.folders if source.readers or source.audience)


def _list_alert_texts(alert: JsonView) -> list[str]:
    texts = [alert.get_text("name"), alert.get_text("summary") or alert.get_text("description")]
    members = [alert, *alert.get_children("others")]
    links = dict.fromkeys(
        extract_alert_runbook_link(member.get_string_map("annotations")) for member in members
    )
    texts += [f"runbook_url: {link}" for link in links if link][:_MAX_LINKS]
    description = alert.get_text("description")
    return texts + [mention.link for mention in iter_links_in_query(description)][:_MAX_LINKS]


def _take_first_words(text: str) -> str:
    if len(text) <= _MAX_TEXT_CHARS:
        return text
    return text[:_MAX_TEXT_CHARS].rsplit(" ", 1)[0]
