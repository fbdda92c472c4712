"""The redactor, through which all untrusted text must pass before it leaves.

See `redactor`; the rules are in `rules/` and `shapes/`.
"""

from __future__ import annotations

from interlock.core.redaction.redactor import Redactor

__all__ = ["Redactor"]
