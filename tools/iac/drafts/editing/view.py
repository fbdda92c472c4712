"""Maps the redacted text of a file to its bytes.

Threat: an edit overwrites a secret with its marker, or uncovers it by renaming the key that identifies it.
Mechanism: edits start and end outside hidden text, and the edited file is redacted again.
Guarantee: what was hidden is deleted or stays hidden. The only hidden text that a draft writes is an e-mail
address that the asker typed.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Iterator, Sequence
from itertools import accumulate

from interlock.core.drafts.model import Hunk
from interlock.core.errors import BadInput
from interlock.core.formats.text_file import SAVE_AS_UTF8_HINT
from interlock.core.redaction.markers import MARKER_TEXT_PATTERN
from interlock.tools.iac.drafts.editing.addresses import HiddenAddress, locate_addresses
from interlock.tools.iac.drafts.editing.lines import count_common_start

TYPE_ADDRESS_HINT = "a draft writes an address only after the person who asks has typed it"
_BYTE_ORDER_MARK = "\ufeff"


class FileView:
    """A file's `content` and redacted `text`.

    On a line with a secret, all from the first to the last marker counts as hidden.
    """

    def __init__(self, path: str, content: bytes, redacted: bytes | None) -> None:
        self.path = path
        self.content = content
        exact_text = decode_utf8(path, content)
        if redacted is None or redacted.count(b"\n") != content.count(b"\n"):
            raise BadInput(f"{path} is not read as plain text, so it cannot be drafted")
        self.text = redacted.decode()
        self.newline = "\r\n" if 2 * content.count(b"\r\n") > content.count(b"\n") else "\n"
        self._lines = self.text.split("\n")
        self._exact_lines = exact_text.removeprefix(_BYTE_ORDER_MARK).replace("\r\n", "\n").split("\n")
        self._addresses = list(map(locate_addresses, self._exact_lines, self._lines, strict=False))
        self._text_starts = [0, *accumulate(len(line) + 1 for line in self._lines)]
        self._byte_starts = [0, *accumulate(len(line) + 1 for line in content.split(b"\n"))]
        if exact_text.startswith(_BYTE_ORDER_MARK):
            self._byte_starts[0] = len(_BYTE_ORDER_MARK.encode())

    def find_line_number(self, position: int) -> int:
        return bisect_right(self._text_starts, position)

    def find_byte_offset(self, position: int) -> int:
        """Return the offset in `content` of a position in `text`. Raises BadInput inside hidden text."""
        index = self.find_line_number(position) - 1
        column = position - self._text_starts[index]
        head, tail = self._measure_visible_ends(index)
        addresses = self._addresses[index]
        if addresses and not any(hidden.marker_start < column < hidden.marker_end for hidden in addresses):
            column = _to_exact_column(column, addresses)
        elif column > head:
            remaining_count = len(self._lines[index]) - column
            if remaining_count > tail:
                raise BadInput(
                    f"{self.path}:{index + 1}: the edit cuts into hidden text",
                    hint="edit before or after the line's markers",
                )
            column = len(self._exact_lines[index]) - remaining_count
        return self._to_byte_offset(index, column)

    def iter_address_ranges(self) -> Iterator[tuple[int, int, int, str]]:
        """Yield the line number, the hidden range and the whole text of each address on a line without secrets."""
        for index, addresses in enumerate(self._addresses):
            for hidden in addresses:
                yield (
                    index + 1,
                    self._to_byte_offset(index, hidden.start),
                    self._to_byte_offset(index, hidden.end),
                    hidden.address,
                )

    def iter_hidden_ranges(self) -> Iterator[tuple[int, int, int]]:
        """Yield the line number, and the first and the end offset, of the other hidden bytes of each line."""
        for index, exact_line in enumerate(self._exact_lines):
            if exact_line != self._lines[index] and not self._addresses[index]:
                head, tail = self._measure_visible_ends(index)
                yield (
                    index + 1,
                    self._to_byte_offset(index, head),
                    self._to_byte_offset(index, len(exact_line) - tail),
                )

    def _to_byte_offset(self, index: int, column: int) -> int:
        return self._byte_starts[index] + len(self._exact_lines[index][:column].encode())

    def _measure_visible_ends(self, index: int) -> tuple[int, int]:
        exact_line = self._exact_lines[index]
        if exact_line == self._lines[index]:
            return len(exact_line), 0
        line = MARKER_TEXT_PATTERN.sub("\0", self._lines[index])
        head = count_common_start(line, exact_line)
        return head, count_common_start(line[head:][::-1], exact_line[head:][::-1])


def _to_exact_column(column: int, addresses: Sequence[HiddenAddress]) -> int:
    for hidden in reversed(addresses):
        if hidden.marker_end <= column:
            return hidden.end + column - hidden.marker_end
    return column


def decode_utf8(path: str, content: bytes) -> str:
    text = content.decode(errors="replace")
    if "\0" in text or text.encode() != content:
        raise BadInput(f"{path} is not UTF-8 text, so it cannot be drafted", hint=SAVE_AS_UTF8_HINT)
    return text


def require_distinct_addresses(
    view: FileView, hunks: Sequence[Hunk], is_typed: Callable[[str], bool]
) -> None:
    """Raise BadInput if the hunks remove one of two spellings that share a marker, and not the typed one."""
    kept_addresses = set()
    line_numbers_by_removed_address = {}
    for number, start, _, address in view.iter_address_ranges():
        if any(hunk.start <= start < hunk.end for hunk in hunks):
            line_numbers_by_removed_address[address] = number
        else:
            kept_addresses.add(address)
    for address, number in line_numbers_by_removed_address.items():
        has_twin = address.lower() in map(str.lower, kept_addresses - {address})
        if has_twin and not is_typed(address):
            raise BadInput(
                f"{view.path} has this address in several letter cases, and line {number} is not the typed one",
                hint="edit the other line, or ask the person to type the exact spelling",
            )


def require_same_secrets(
    before: FileView, after: FileView, hunks: Sequence[Hunk], is_typed: Callable[[str], bool]
) -> None:
    """Raise BadInput if the hunks uncover hidden bytes, or write text that would be hidden and is no typed address."""
    hidden = b"h"
    personal = b"p"
    written = b"w"
    origins = bytearray(len(before.content))
    for _, start, end in before.iter_hidden_ranges():
        origins[start:end] = hidden * (end - start)
    old_hidden_parts = set()
    for _, start, end, _ in before.iter_address_ranges():
        origins[start:end] = personal * (end - start)
        old_hidden_parts.add(before.content[start:end])
    for hunk in reversed(hunks):
        origins[hunk.start : hunk.end] = written * len(hunk.text.encode())
    for number, start, end in after.iter_hidden_ranges():
        if written in origins[start:end]:
            raise BadInput(
                f"{after.path}:{number} would get what looks like a secret, personal data or an invisible character",
                hint="refer to a Secret or a variable, or leave that value for a person to add",
            )
        origins[start:end] = bytes(end - start)
    for number, start, end, address in after.iter_address_ranges():
        hidden_part = after.content[start:end]
        if hidden in origins[start:end]:
            continue  # it was hidden with a secret, and must not become readable as an address
        is_new = written in origins[start:end] or hidden_part not in old_hidden_parts
        if is_new:
            has_two_hosts = b"@" in hidden_part and after.content.startswith(b"@", end)
            _require_writable_address(
                f"{after.path}:{number}", is_typed=is_typed(address), has_two_hosts=has_two_hosts
            )
        origins[start:end] = bytes(end - start)
    if hidden in origins or personal in origins:
        raise BadInput(
            f"the edit would uncover a secret in {after.path}",
            hint="keep the key and the lines around each marker",
        )


def _require_writable_address(place: str, *, is_typed: bool, has_two_hosts: bool) -> None:
    if has_two_hosts:
        raise BadInput(
            f"{place} would get a login with two hosts",
            hint="replace the marker together with the @host after it",
        )
    if not is_typed:
        raise BadInput(
            f"{place} would get an e-mail address that the person did not type", hint=TYPE_ADDRESS_HINT
        )
