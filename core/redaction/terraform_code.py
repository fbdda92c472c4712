"""Finds the literals that Terraform code declares as secrets: write-only arguments, the content of a resource whose
type is named after a secret, the value of a SecureString parameter or of a block that is named or flagged as secret,
and the values of `set_sensitive`.

It reads each token once, and needs no valid code.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from interlock.core.redaction.listings import skip_line_number
from interlock.core.redaction.names import WRITE_ONLY_SUFFIX, SecretLikelihood, rate_secret_likelihood

_BLOCK_PATTERN = re.compile(
    r'resource[ ]{1,9}"(?P<type>\w{1,200})"[ ]{1,9}"[\w-]{1,200}"[ ]{0,9}\{'
    r'|dynamic[ ]{1,9}"(?P<iterator>\w{1,200})"[ ]{0,9}\{'
    r"|\bset_(?:sensitive|wo)[ =]{0,40}[\[{]|(?P<write_only>_wo[ ]{1,80}=)(?!=)"
)
_TOKEN_PATTERN = re.compile(
    r'"(?P<string>(?:\$\{[^}\n]*+\}?|[^"\\\n]|\\.)*+)"?(?P<key>[ ]*+=(?!=))?'
    r"|<<-?(?P<heredoc>\w++)\r?\n|(?:#|//)[^\n]*+|(?P<name>[\w-]++)(?P<equals>[ ]*+=(?!=))?|[\[\]{}(),\n]"
)
_INTERPOLATION_PATTERN = re.compile(r"\$\{[^}\n]*+\}")
_REFERENCE_START_PATTERN = re.compile(r"(?:file(?:base64)?\(|\w\[)\Z")
_CONTENT_PATTERN = re.compile(
    r"(?:\w*_)?(?:value|data|content|payload|string|(?:plain)?text)(?:_json|_base64)?"
)
SECRET_FLAG_PATTERN = re.compile(
    r'(?:secret|sensitive|encrypted|masked) *+= *+true\b|type *+= *+"SecureString"'
)
_EACH_VALUE_PATTERN = re.compile(r"(?<![\w-])(\w++) *+= *+(?:\w++\()*+(\w++)\.value(?![\w.\[])")
_Span = tuple[int, int]


@dataclass
class _OpenBlock:
    kind: str
    is_secret: bool
    spans: list[_Span] = field(default_factory=list)


def is_secret_argument(resource_type: str, name: str) -> bool:
    """Return whether an argument is write-only, or is the content of a resource that stores a secret."""
    return name.endswith(WRITE_ONLY_SUFFIX) or (_stores_secret(resource_type) and _is_content(name))


def is_secret_block(name: str) -> bool:
    """Return whether the `value` of a nested block is a secret, as in `secret { value = … }`."""
    return rate_secret_likelihood(name) is SecretLikelihood.SURE


def _stores_secret(resource_type: str) -> bool:
    """A secret's version holds its content too. Its policy and its rotation do not."""
    return rate_secret_likelihood(resource_type.removesuffix("_version")) is SecretLikelihood.SURE


def _is_content(name: str) -> bool:
    return _CONTENT_PATTERN.fullmatch(name.removesuffix(WRITE_ONLY_SUFFIX)[-200:]) is not None


def find_terraform_secret_literals(text: str) -> Iterator[tuple[int, int, str]]:
    """Yield (start, end, marker kind) for each literal. References, keys and file names are left out."""
    yield from ((start, end, "secret-data") for start, end in _iter_flagged_values(text) if start < end)
    position = 0
    while block := _BLOCK_PATTERN.search(text, position):
        position = block.end()
        is_parameter = block["type"] == "aws_ssm_parameter"
        kind = block["type"] or block["iterator"]
        if kind and not (is_parameter or _stores_secret(kind)):
            continue
        spans, position = _read_secret_arguments(text, position, is_in_argument=bool(block["write_only"]))
        uses = _EACH_VALUE_PATTERN.findall(text, block.end(), position)
        if any(_is_content(name) and iterator == (block["iterator"] or "each") for name, iterator in uses):
            spans, _ = _read_secret_arguments(text, block.end(), with_for_each=True)
        if not is_parameter or re.search(r'"SecureString"|_wo\b', text[block.end() : position]):
            yield from ((start, end, "secret-data") for start, end in spans if start < end)


def _iter_flagged_values(text: str) -> Iterator[_Span]:
    """Yield the literals in the `value` of each block that is named or flagged as secret.

    A sensitive output only passes values on, so its code stays.
    """
    open_blocks: list[_OpenBlock] = []
    position = 0
    kind = ""
    while token := _TOKEN_PATTERN.search(text, position):
        position = token.end()
        if token[0] == "{":
            open_blocks.append(_OpenBlock(kind, is_secret_block(kind)))
        elif token["heredoc"]:
            _, position = _read_heredoc(text, position, token["heredoc"])
        elif open_blocks:
            block = open_blocks[-1]
            block.is_secret |= bool(SECRET_FLAG_PATTERN.match(text, token.start()))
            if token["equals"] and token["name"] == "value" and block.kind != "output":
                value_spans, position = _read_secret_arguments(text, position, is_in_argument=True)
                block.spans += value_spans
                position -= text[position - 1] == "}"
            elif token[0] == "}":
                open_blocks.pop()
                yield from block.spans if block.is_secret else ()
        if token["string"] is None:  # a label does not end the block's first line
            kind = "" if token["equals"] else token["name"] or ""
    yield from (span for block in open_blocks if block.is_secret for span in block.spans)


def _read_secret_arguments(
    text: str, position: int, *, is_in_argument: bool = False, with_for_each: bool = False
) -> tuple[list[_Span], int]:
    """Return the literals in the secret arguments of the block or the argument that is open, and where it ends."""
    spans = []
    suffixes = (WRITE_ONLY_SUFFIX, "for_each") if with_for_each else WRITE_ONLY_SUFFIX
    depth = 1
    argument_depth = int(is_in_argument)
    while depth and (token := _TOKEN_PATTERN.search(text, position)):
        position = token.end()
        if token[0] in ("{", "[", "("):
            depth += 1
        elif token[0] in ("}", "]", ")", ",", "\n"):
            if depth == argument_depth:
                if is_in_argument:
                    break
                argument_depth = 0
            depth -= token[0] in ("}", "]", ")")
        elif token["equals"] and (_is_content(token["name"]) or token["name"].endswith(suffixes)):
            argument_depth = argument_depth or depth
        elif token["heredoc"]:
            lines, position = _read_heredoc(text, position, token["heredoc"])
            if argument_depth:
                spans += lines
        elif argument_depth and _is_literal_value(text, token):
            spans.append(token.span("string"))
    return spans, position


def _is_literal_value(text: str, token: re.Match[str]) -> bool:
    if not token["string"] or token["key"] or _INTERPOLATION_PATTERN.fullmatch(token["string"]):
        return False
    return not _REFERENCE_START_PATTERN.search(text[max(0, token.start() - 12) : token.start()])


def _read_heredoc(text: str, position: int, delimiter: str) -> tuple[list[_Span], int]:
    spans: list[tuple[int, int]] = []
    is_listing = skip_line_number(text, position) > position
    while position < len(text):
        next_start = text.find("\n", position) + 1 or len(text)
        if is_listing:
            position = skip_line_number(text, position)
        line = text[position:next_start].rstrip()
        line_end = position + len(line)
        if line.lstrip() == delimiter:
            return spans, line_end
        spans.append((line_end - len(line.lstrip()), line_end))
        position = next_start
    return spans, position
