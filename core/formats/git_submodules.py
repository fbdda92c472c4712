"""Reads the addresses in `.gitmodules`."""

from __future__ import annotations

import re
from posixpath import join, normpath

from interlock.core.formats.git_address import GitAddress

SUBMODULES_FILE_NAME = ".gitmodules"
_SECTION_PATTERN = re.compile(r"(?m)^[ \t]*+\[")
_ENTRY_PATTERN = re.compile(r'(?m)^[ \t]*+(path|url)[ \t]*+=[ \t]*+"?([^"\r\n]++)')


def map_submodule_urls(text: str, own_url: str = "") -> dict[str, str]:
    """Return the address of each submodule by its path. A relative one starts at `own_url`, or is left out."""
    urls = {}
    for section in _SECTION_PATTERN.split(text):
        entries = {key: value.strip() for key, value in _ENTRY_PATTERN.findall(section)}
        url = entries.get("url", "")
        if url.startswith(".") and own_url:
            own_address = GitAddress.from_text(own_url)
            url = f"https://{own_address.host_and_port}/{normpath(join(own_address.clone_path, url))}"
        if "path" in entries and url and not url.startswith((".", "/")):
            urls[entries["path"]] = url
    return urls
