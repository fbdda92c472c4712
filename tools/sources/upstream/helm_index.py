"""Finds one release in a Helm repository's `index.yaml`.

An index can have 30 MB, which takes many seconds to parse. In the usual block style, the indentation shows where
each release starts, so only the chosen one is parsed. Any other style is parsed in full.
"""

from __future__ import annotations

import re
from dataclasses import dataclass

import yaml

from interlock.core.errors import Unreachable
from interlock.core.formats.plain_yaml import PlainLoader
from interlock.core.process.confined_calls import mark_parser
from interlock.tools.sources.upstream.semver import select_version

_ENTRIES_PATTERN = re.compile(rb"(?m)^entries:\r?\n( +)[^ \r\n#]")
_FIRST_RELEASE_PATTERN = re.compile(rb"\n( +)- [^ ]")


@dataclass(frozen=True)
class ChartRelease:
    """`digest` is empty if the index has none."""

    version: str
    url: str
    digest: str


@mark_parser
def find_release(index: bytes, name: str, wanted_version: str) -> ChartRelease | None:
    """Raises Unreachable if the text is not an index."""
    release_texts = _split_releases(index, name)
    if version := select_version(release_texts, wanted_version):
        releases = _parse_yaml(release_texts[version])
        if isinstance(releases, list) and isinstance(releases[0], dict):
            return _build_release(version, releases[0])
    elif release_texts:
        return None
    document = _parse_yaml(index)
    entries = document.get("entries") if isinstance(document, dict) else None
    if not isinstance(entries, dict):
        raise Unreachable("its index.yaml is not a Helm index", hint="check the repository's address")
    entry = entries.get(name)
    releases = entry if isinstance(entry, list) else []
    fields_by_version = {
        str(fields.get("version")): fields for fields in releases if isinstance(fields, dict)
    }
    version = select_version(fields_by_version, wanted_version)
    return _build_release(version, fields_by_version[version]) if version else None


def _split_releases(index: bytes, name: str) -> dict[str, bytes]:
    """Return the text of each release of a chart by version. It is empty unless every release is understood."""
    entries = _ENTRIES_PATTERN.search(index)
    if not entries:
        return {}
    indent = entries[1]
    name_pattern = re.compile(rb"\n%s[\"']?%s[\"']?:\r?(?=\n)" % (indent, re.escape(name.encode())))
    heading = name_pattern.search(index, entries.start())
    first_release = _FIRST_RELEASE_PATTERN.match(index, heading.end()) if heading else None
    if not first_release:
        return {}
    next_heading = re.compile(rb"\n {0,%d}[^ \r\n#-]" % len(indent)).search(index, first_release.start())
    block = index[first_release.start() : next_heading.start() if next_heading else len(index)]
    dash = first_release[1] + b"- "
    version_pattern = re.compile(rb"\n(?:%s| {%d})version: [\"']?([\w.+-]+)[\"']?\r?\n" % (dash, len(dash)))
    release_texts: dict[str, bytes] = {}
    for fields in block.split(b"\n" + dash)[1:]:
        text = b"\n%s%s\n" % (dash, fields)
        version = version_pattern.search(text)
        if not version:
            return {}
        release_texts.setdefault(version[1].decode(), text)
    return release_texts


def _parse_yaml(text: bytes) -> object:
    try:
        return yaml.load(text, PlainLoader)  # noqa: S506 - derived from the safe loader
    except yaml.YAMLError, ValueError, RecursionError:
        return None


def _build_release(version: str, fields: dict[object, object]) -> ChartRelease:
    urls = fields.get("urls")
    if not (isinstance(urls, list) and urls):
        raise Unreachable(f"its index has no address for version {version}", hint="tell its publisher")
    digest = str(fields.get("digest") or "").removeprefix("sha256:").lower()
    return ChartRelease(version, str(urls[0]), f"sha256:{digest}" if digest else "")
