"""Patterns without which a rule finds nothing, for the rules whose keywords are in almost every text.

They are tested in the same pass as the keywords. Keep them free of long counted repeats, which multiply RE2's states.
"""

from __future__ import annotations

from interlock.core.redaction.argv import CLIENT_NAMES
from interlock.core.redaction.names import SECRET_NAME_STEMS

_NAMED_RULE_IDS = (
    "aligned-column", "argument", "csv-column", "erlang-term", "flag", "label", "named-comment", "named-list",
    "named-table", "named-value", "sentence", "spaced-setting",
)  # fmt: skip
GATES_BY_RULE_ID = {
    **dict.fromkeys(_NAMED_RULE_IDS, f"(?i:{SECRET_NAME_STEMS})".encode()),
    "aws-secret": rb"[a-z][0-9/+]*[A-Z]|[A-Z][0-9/+]*[a-z]",
    "bare-userinfo": rb"@[\w.-]+:\d",
    "client-password": rf"(?:^|\W)(?:{'|'.join(CLIENT_NAMES)})\W".encode(),
    "iban": rb"[A-Z][A-Z]\d\d",
    "pgpass": rb":[\d*]+:[\w.*-]+:",
    "url-password": rb":\\?/",
    "url-query": rb"(?i:[?&;]|\\u0026|%26|%3F)",
    "user-list": rb'"(?:[ \t]|\\t)+\\?"',
}
