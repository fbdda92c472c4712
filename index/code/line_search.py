"""Finds the lines that contain a text or match a regular expression, in linear time."""

from __future__ import annotations

from interlock.core.errors import BadInput


class LinePattern:
    """A pattern that matches within one line, as in grep."""

    def __init__(self, pattern: str, *, is_regex: bool = False, ignore_case: bool = False) -> None:
        """Compile the pattern. Raises BadInput if it is invalid or has several lines."""
        import re2

        if "\n" in pattern:
            raise BadInput("a pattern matches within one line", hint="search for one line, with context")
        self.is_regex = is_regex
        encoded_pattern = pattern.encode(errors="replace")
        self._literal = None if is_regex or ignore_case else encoded_pattern
        options = re2.Options()
        options.case_sensitive = not ignore_case
        options.literal = not is_regex
        options.never_nl = True
        options.never_capture = True
        options.log_errors = False
        try:
            self._regex = re2.compile(b"(?m)" + encoded_pattern if is_regex else encoded_pattern, options)
        except re2.error:
            raise BadInput(
                f"{pattern!r} is not a valid regular expression",
                hint="use RE2 syntax, which has no look-around, or search for the exact text",
            ) from None

    def find_offset(self, text: bytes, start: int = 0) -> int:
        """Return the offset of the first match from `start`, or -1."""
        if self._literal is not None:
            return text.find(self._literal, start)
        match = self._regex.search(text, start)
        return int(match.start()) if match else -1

    def find_line_numbers(self, text: bytes) -> list[int]:
        """Return the numbers of all matching lines, counted from 1."""
        numbers: list[int] = []
        line_start = 0
        number = 1
        while line_start < len(text):
            offset = self.find_offset(text, line_start)
            if offset < 0 or (offset == len(text) and text.endswith(b"\n")):
                break
            number += text.count(b"\n", line_start, offset)
            numbers.append(number)
            line_start = text.find(b"\n", offset) + 1 or len(text)
            number += 1
        return numbers
