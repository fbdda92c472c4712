"""Keeps references and template code visible where a rule expects a secret.

It narrows only the matches that rest on a name or a position. Token formats and personal data stay as they are.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from interlock.core.redaction import guards
from interlock.core.redaction.model import RANK_CONTEXT, SecretMatch
from interlock.core.redaction.templates import find_template_actions, iter_spans_without_code

_MAX_REFERENCE_LENGTH = 200
_REFERENCE_PATTERN = re.compile(
    r"""(?:[a-z_]{1,20}=)?\\{0,2}(?:
        \$\{[A-Za-z_][\w.\[\]]*\} | \$\([A-Z_][A-Z0-9_]*\) | \$[A-Z]+(?:_[A-Z]+)+  # shell, Terraform, Kubernetes
      | \{(?:env:\w+|[a-z]+(?:_[a-z]+)+)\}  # format strings
      | \{?[a-z_][a-z_.]*\[["'][\w.-]+["']\]  # subscripts
      | (?:op|ref\+(?!echo)[a-z0-9]+)://[\w./\#-]+ | <path:[\w./\#-]+> | vault:[\w./-]+\#[\w.-]+  # secret stores
      | !(?:env_var|secret)[ ][A-Za-z_]+  # YAML tags
    )""",
    re.ASCII | re.VERBOSE,
)
_YAML_ANCHOR_PATTERN = re.compile(r"[:-] &([\w-]+) ")
_REMOTE_REF_AFTER_PATTERN = re.compile(r"[\"']?\n *remoteRef:")
_REMOTE_REF_BEFORE_PATTERN = re.compile(r"\n( *)- remoteRef:\n(?:\1   .*\n)+\1  secretKey: [\"']?\Z")
_GRAFANA_REFERENCE_PATTERN = re.compile(
    r"(?:(?:Bearer|Basic) )?(?:\$[A-Z_]{1,100}|\$(?:__(?:env|file|vault))?\{[\w./:-]{1,200}\}|\{\{ ?\.[\w.]{1,200} ?\}\})"
)


def is_grafana_reference(value: str) -> bool:
    """Return whether a setting is only a variable that Grafana or a template fills in."""
    return _GRAFANA_REFERENCE_PATTERN.fullmatch(value) is not None


def is_reference_span(text: str, start: int, end: int) -> bool:
    """Return whether the span is a reference, or the start of one that a quote or a brace cut short."""
    reference = _REFERENCE_PATTERN.match(text, start, start + _MAX_REFERENCE_LENGTH)
    return reference is not None and reference.end() >= end and not guards.is_random_looking(reference[0])


def exclude_references(raw: bytes, matches: Sequence[SecretMatch]) -> Iterator[SecretMatch]:
    """Yield the matches without the references and template code in them."""
    yield from (match for match in matches if match.rank != RANK_CONTEXT)
    context_matches = [match for match in matches if match.rank == RANK_CONTEXT]
    if not context_matches:
        return
    text = raw.decode("latin-1")
    actions = find_template_actions(text)
    aliases = {f"*{anchor}" for anchor in _YAML_ANCHOR_PATTERN.findall(text)}
    for match in context_matches:
        is_alias = text[match.start : match.end] in aliases
        if (
            is_alias
            or is_reference_span(text, match.start, match.end)
            or _is_external_secret_key(text, match)
        ):
            continue
        for start, end in iter_spans_without_code(text, actions, match.start, match.end):
            yield match._replace(start=start, end=end)


def _is_external_secret_key(text: str, match: SecretMatch) -> bool:
    """Return whether the match is the `secretKey` beside a `remoteRef`. Elsewhere, that key holds a credential."""
    if not text.endswith(("secretKey: ", 'secretKey: "', "secretKey: '"), 0, match.start):
        return False
    if _REMOTE_REF_AFTER_PATTERN.match(text, match.end):
        return True
    return _REMOTE_REF_BEFORE_PATTERN.search(text, max(0, match.start - 500), match.start) is not None
