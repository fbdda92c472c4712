"""Names what a tool does with an argument."""

from __future__ import annotations

from typing import Literal

ArgumentUse = Literal[
    "value", "query", "text", "regex", "filter", "redacted", "words", "outside", "unchanged"
]
"""What a tool does with an argument, which decides how `hidden_values` treats the markers in it.

- `value` goes to the source, with the values that the asker typed. Any other marker is refused, as is a card
  number, because few enough exist to try them all.
- `query` is a value in a language that can put the caller's own text into the result.
- `text`, `regex` and `filter` are values that search text with masked markers; a `filter` is also a query. They
  refuse secrets.
- `redacted` searches redacted text exactly, so it can use every marker of an address or an IBAN.
- `words` rank redacted text. Addresses and IBANs become their markers.
- `outside` goes to a system or a lookup that takes no hidden value.
- `unchanged` looks nothing up, or the tool treats its markers itself.
"""
