"""Finds secrets in the lists of YAML text: the literals of a Kustomize `secretGenerator`, and credentials in
arguments that are written as `[a, b]`.

It needs no parser, and reads each line a fixed number of times.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from interlock.core.redaction import argv

_GENERATOR_PATTERN = re.compile(r"secretGenerator:")
_LITERALS_PATTERN = re.compile(r"literals:[ \t]*+(\[)?")
_COMMAND_PATTERN = re.compile(r"\b(command|args|argv|cmd|entrypoint):[ \t]{0,20}\[")
_FLOW_ITEM_PATTERN = re.compile(r"""[\s,]*+(?:"((?:[^"\\]|\\.)*+)"?|'((?:[^']|'')*+)'?|([^,\]\n]*+))""")
_ITEM_START_PATTERN = re.compile(r"-[ ]++([\"']?)[^=\n]*+=?")
_MAX_KEY_COLUMN = 200
_Span = tuple[int, int]


def find_generator_literals(text: str) -> Iterator[tuple[int, int, str]]:
    """Yield (start, end, marker kind) for the value of each `NAME=value` of a `secretGenerator`."""
    position = 0
    while generator := _GENERATOR_PATTERN.search(text, position):
        block_end = _find_block_end(text, generator.start(), len(text))
        position = generator.end()
        while literals := _LITERALS_PATTERN.search(text, position, block_end):
            if literals[1]:
                items, position = _read_flow_items(text, literals.end(), block_end)
                spans = [(text.find("=", start, end) + 1 or end, end) for start, end in items]
            else:
                position = _find_block_end(text, literals.start(), block_end)
                spans = list(_iter_block_values(text, literals.end(), position))
            yield from ((start, end, "secret-data") for start, end in spans if start < end)
        position = block_end


def find_flow_argument_credentials(text: str) -> Iterator[tuple[int, int, str]]:
    """Yield (start, end, marker kind) for each credential. `args` continue the `command` before them."""
    position = 0
    program_items: list[_Span] = []
    while key := _COMMAND_PATTERN.search(text, position):
        continues_command = key[1] == "args" and not text[position : key.start()].strip("], \r\n")
        own_items, position = _read_flow_items(text, key.end(), len(text))
        items = [*program_items, *own_items] if continues_command else own_items
        program_items = own_items if key[1] == "command" else []
        words = [text[start:end] for start, end in items]
        for credential in (*argv.find_client_credential_spans(words), *argv.find_secret_option_values(words)):
            offset = items[credential.argument_index][0]
            yield offset + credential.start, offset + credential.end, "password"


def _read_flow_items(text: str, position: int, end: int) -> tuple[list[_Span], int]:
    """Return the items after an opening bracket, without their quotes, and where the list ends."""
    items = []
    while (item := _FLOW_ITEM_PATTERN.match(text, position, end)) and item[3] != "":
        position = item.end()
        group = item.lastindex or 0
        items.append((item.start(group), item.start(group) + len(item[group].rstrip())))
    return items, position


def _find_block_end(text: str, key_start: int, end: int) -> int:
    """Return where the value of the key ends. Its list items may stand in the key's own column."""
    column = len(text[max(0, key_start - _MAX_KEY_COLUMN) : key_start].rpartition("\n")[2])
    for start, line in _iter_later_lines(text, key_start, end):
        content = line.lstrip(" ")
        indent = len(line) - len(content)
        is_inside = indent > column or (indent == column and content.startswith("- "))
        if content and not content.startswith("#") and not is_inside:
            return start
    return end


def _iter_block_values(text: str, key_end: int, end: int) -> Iterator[_Span]:
    """Yield what follows `=` in each item, and the whole of each line that continues an item."""
    for start, line in _iter_later_lines(text, key_end, end):
        content = line.lstrip(" ")
        line_end = start + len(line)
        if item := _ITEM_START_PATTERN.match(content):
            quote_length = len(item[1]) if content.endswith(item[1]) else 0
            yield line_end - len(content) + item.end(), line_end - quote_length
        elif not content.startswith("#"):
            yield line_end - len(content), line_end


def _iter_later_lines(text: str, position: int, end: int) -> Iterator[tuple[int, str]]:
    start = text.find("\n", position, end) + 1
    while 0 < start < end:
        next_start = text.find("\n", start, end) + 1
        yield start, text[start : next_start or end].rstrip()
        start = next_start
