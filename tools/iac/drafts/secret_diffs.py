"""Shows an approver what a draft does to a file that a Secret is made from.

Only the keys of an env file and the draft's own text are shown. The old bytes are masked before the draft
is applied, so no edit can turn a value into a key.
"""

from __future__ import annotations

import re

from interlock.core.drafts.model import DraftFile, apply_hunks
from interlock.index.declared_secrets import FILE_MARKER, DeclaredSecrets
from interlock.tools.iac.drafts.editing.lines import format_unified_diff

_MASK = b"\0"


def format_secret_diff(file: DraftFile, content: bytes, secrets: DeclaredSecrets) -> str:
    """Return the changed lines. The caller redacts the draft's text in them."""
    masked_before = b"\n".join(_mask_line(file.path, line, secrets) for line in content.split(b"\n"))
    masked_after = b"" if file.operation == "delete" else apply_hunks(masked_before, file.hunks)
    diff = format_unified_diff(masked_before.decode(), masked_after.decode(), context=0)
    return re.sub("\0+", FILE_MARKER, diff)


def _mask_line(path: str, line: bytes, secrets: DeclaredSecrets) -> bytes:
    """Keep the length, because a hunk counts bytes."""
    text = line.removesuffix(b"\r")
    key = secrets.find_visible_key(path, text.decode(errors="replace"))
    return key.encode().ljust(len(text), _MASK) + line.removeprefix(text)
