"""Finds links to pages in text and parses them into parts that can be compared. It takes linear time."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from urllib.parse import unquote

RUNBOOK_ANNOTATION_KEYS = ("runbook_url", "runbook", "playbook_url", "playbook")
"""The annotations that link an alert to its page, most common first."""
_MAX_LINK_CHARS = 2_000
_INDEX_PAGE_NAMES = frozenset({"readme", "index", "_index"})
_MARKUP_SUFFIXES = (".md", ".markdown", ".mdx", ".adoc", ".asciidoc", ".rst")
_PAGE_SUFFIX_PATTERN = re.compile(
    r"(?:\.html)?\.(?:[qr]?md|markdown|mdx|adoc|asciidoc|html?|pdf|docx?|xlsx|pptx|csv|ipynb|rst|txt)(?:\.erb)?"
    r"(?:@[0-9a-f]{7,40})?(?::\d{1,9}(?:-\d{1,9})?)?$",
    re.IGNORECASE,
)
_URL_PATTERN = re.compile(r"https?://[^\s<>\"|`\]\\]+", re.IGNORECASE)
_WORD_PATTERN = re.compile(r"\S+")
_RUNBOOK_KEY_PATTERN = re.compile(
    rf"\W{{0,3}}(?:{'|'.join(RUNBOOK_ANNOTATION_KEYS)})[\"'*]{{0,2}}(?:[:=]|$)", re.IGNORECASE
)
_HOST_PATTERN = re.compile(r"https?://(?:[^/@]*@)?(?:www\.)?([^/]*)", re.IGNORECASE)
# A wiki page keeps its ID when its title, and therefore the rest of its address, changes.
_CONFLUENCE_PAGE_ID_PATTERN = re.compile(r"(?:/spaces/[^/]{1,255}/pages/(?:edit-v2/)?|[?&]pageId=)(\d+)")
_NOTION_PAGE_ID_PATTERN = re.compile(r"[/-]([0-9a-f]{8}(?:-?[0-9a-f]{4}){3}-?[0-9a-f]{12})/?$")
_DRIVE_FILE_ID_PATTERN = re.compile(r"/d/([\w-]{20,})")
_REPOSITORY_PATH_PATTERN = re.compile(r"/(?:blob|raw|tree)/(?:refs/heads/)?[^/]+(.*)")
_RAW_GITHUB_PATH_PATTERN = re.compile(r"/[^/]+/[^/]+/(?:refs/heads/)?[^/]+(.*)")


@dataclass(frozen=True, slots=True)
class PageAddress:
    """The parsed target of a link.

    `parts` holds its folders and name, in lower case and without a suffix. An index page is identified by its
    folder. `page_id` is set if a wiki gives its pages IDs. `is_markup_file` is true if the link names a
    source file such as Markdown.
    """

    host: str
    parts: tuple[str, ...]
    query: str
    anchor: str
    page_id: str
    is_markup_file: bool
    is_index: bool

    @property
    def lookup_keys(self) -> tuple[str, ...]:
        """The keys for looking up this address among the URLs of indexed pages, most specific first.

        A wiki's page ID is the only key if there is one. A relative path has no keys.
        """
        if self.page_id or not self.host:
            return (self.page_id,) if self.page_id else ()
        url_without_query = "/".join((self.host, *self.parts))
        return (
            (f"{url_without_query}?{self.query}", url_without_query) if self.query else (url_without_query,)
        )


@dataclass(frozen=True, slots=True)
class LinkMention:
    """A link in a question, with its position.

    `is_runbook` is true if the link follows one of `RUNBOOK_ANNOTATION_KEYS`, or if it contains a slash and
    is the whole question.
    """

    link: str
    start: int
    end: int
    is_runbook: bool


def parse_page_address(link: str) -> PageAddress:
    """Parse a URL or a relative path into a `PageAddress`."""
    link_without_anchor, _, anchor = link.partition("#")
    path, _, query = link_without_anchor.partition("?")
    host = ""
    if match := _HOST_PATTERN.match(path):
        host, path = match[1].lower(), path[match.end() :]
    page_id = _extract_wiki_page_id(host, path, query)
    repository_path_match = (
        _RAW_GITHUB_PATH_PATTERN.match
        if host == "raw.githubusercontent.com"
        else _REPOSITORY_PATH_PATTERN.search
    )(path)
    path = unquote(repository_path_match[1] if repository_path_match and host else path)
    parts, is_index = normalize_page_path(path)
    anchor = unquote(anchor.partition(":~:")[0])
    return PageAddress(host, parts, query, anchor, page_id, path.lower().endswith(_MARKUP_SUFFIXES), is_index)


def normalize_page_path(path: str) -> tuple[tuple[str, ...], bool]:
    """Split a path into normalized folders and name, and return whether it is an index page.

    An index page's own name is dropped, so its folder identifies it.
    """
    normalized_path = (
        _PAGE_SUFFIX_PATTERN.sub("", path.rstrip("/")).casefold().replace(" ", "-").replace("+", "-")
    )
    parts = tuple(part for part in normalized_path.split("/") if part not in ("", ".", ".."))
    return (parts[:-1], True) if parts and parts[-1] in _INDEX_PAGE_NAMES else (parts, False)


def extract_alert_runbook_link(annotations: Mapping[str, str]) -> str:
    """Return the runbook link from an alert's annotations, or '' if there is none."""
    lowercased_annotations = {key.lower(): value for key, value in annotations.items()}
    return next(
        filter(
            None,
            (extract_link_from_text(lowercased_annotations.get(key, "")) for key in RUNBOOK_ANNOTATION_KEYS),
        ),
        "",
    )


def extract_link_from_text(text: str) -> str:
    """Return the URL or page path in an annotation's value, or '' if the value is only prose."""
    text = text[:_MAX_LINK_CHARS].strip()
    if url := _URL_PATTERN.search(text):
        return _strip_surrounding_punctuation(url[0])
    words = [_strip_surrounding_punctuation(word.rpartition("](")[2]) for word in text.split()]
    if len(words) > 1:
        file_words = [word for word in words if _has_page_file_suffix(word)]
        is_path = "/" in words[0] and file_words == words[-1:]
        return "%20".join(words) if is_path else next(iter(file_words), "")
    is_path = bool(words) and (
        _has_page_file_suffix(words[0]) or ("/" in words[0] and words[0].lower() != "n/a")
    )
    return words[0] if is_path else ""


def iter_links_in_query(query: str) -> Iterator[LinkMention]:
    """Yield the URLs and page paths in a question."""
    words = list(_WORD_PATTERN.finditer(query))
    key_position: int | None = None
    for word in words:
        key_match = _RUNBOOK_KEY_PATTERN.match(word[0])
        text_after_key = word[0][key_match.end() :] if key_match else word[0]
        if key_match and key_match[0][-1] in ":=":
            key_position = word.start()
        link = extract_link_from_text(text_after_key)
        if link and (key_position is not None or _URL_PATTERN.match(link) or _has_page_file_suffix(link)):
            start = word.start() if key_position is None else key_position
            yield LinkMention(
                link, start, word.end(), key_position is not None or (len(words) == 1 and "/" in link)
            )
        if text_after_key.strip("=:"):
            key_position = None


def _extract_wiki_page_id(host: str, path: str, query: str) -> str:
    if match := _CONFLUENCE_PAGE_ID_PATTERN.search(f"{path}?{query}"):
        return f"{host}#{match[1]}"
    if host.endswith(("notion.so", "notion.site", "notion.com")) and (
        match := _NOTION_PAGE_ID_PATTERN.search(path.lower())
    ):
        return f"notion#{match[1].replace('-', '')}"
    if host.endswith(".google.com") and (match := _DRIVE_FILE_ID_PATTERN.search(path)):
        return f"drive#{match[1]}"
    return ""


def _has_page_file_suffix(link: str) -> bool:
    return bool(_PAGE_SUFFIX_PATTERN.search(link.partition("#")[0]))


def _strip_surrounding_punctuation(link: str) -> str:
    """Strip sentence punctuation from around a link.

    A closing parenthesis stays if the link contains an opening one.
    """
    stripped_link = link.lstrip("\"'`<([").rstrip("\"'`>]}.,;:!?")
    return stripped_link if "(" in stripped_link else stripped_link.rstrip(").,")
