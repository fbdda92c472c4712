"""Collects what the files of a repository declare as secret, and hides it in all its files.

Threat: a secret stands in a file that gives no sign of it, such as a `password.txt` or a README.
Mechanism: a file that a `secretGenerator` reads is hidden, and so is each copy of a declared value.
A Secret also holds users, hosts and ports, so a value that looks like a word, a number or a name has no hidden copies.
"""

from __future__ import annotations

import hashlib
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property
from posixpath import basename

from interlock.core.formats.file_tree import Files
from interlock.core.formats.secret_generators import GENERATOR_FILE_SUFFIXES, read_generator_sources
from interlock.core.redaction import Redactor, guards
from interlock.core.redaction.engine import BytePattern, compile_re2_pattern
from interlock.core.redaction.literals import iter_literals_patterns
from interlock.core.redaction.markers import MARKER_TEXT_PATTERN
from interlock.core.redaction.names import SecretLikelihood, rate_secret_likelihood
from interlock.core.redaction.scan import decode_base64_text
from interlock.core.redaction.secret_values import is_telling_password
from interlock.core.redaction.structure import (
    find_declared_secrets,
    find_structural_secrets_in_text,
    list_copy_encodings,
)
from interlock.core.text.untrusted import Untrusted
from interlock.index.sensitive_values import TERRAFORM_SUFFIXES, SensitiveNames

DECLARING_SUFFIXES = (*GENERATOR_FILE_SUFFIXES, *TERRAFORM_SUFFIXES, ".json")
SENSITIVE_MARKER = "<secret:sensitive>"
FILE_MARKER = "<secret:secret-data>"
_DECLARATION_PATTERN = (
    rb"""kind["']?:\s*["']?Secret(?:List)?\b|(?:stringData|secretGenerator|secureJsonData)["']?:"""
    rb'|resource "\w*secret|SecureString|_wo |set_sensitive|secret"? *\{|(?:secret|sensitive|encrypted|masked) *= *true'
)
"""Most documents have none of these, and need no closer look."""
_ENV_KEY_PATTERN = re.compile(r"[ \t]*+(?:#++ ?)?(?:[A-Za-z_][\w.-]{0,100}+=(?!=))?")
_SETTING_PATTERN = re.compile(r"""[\s#"'-]*+(?:export )?([\w.-]++)["']?\s*+(?:=(?!=|$)|:\s)\s*+(.*)""")
_LAST_NAME_PATTERN = re.compile(r"""(?<![\w.-])([\w.-]++)["']?\s*+[:=][\s"']*+\Z""")
_PLAIN_NAME_PATTERN = re.compile(r"(?!(?:[A-Za-z]*+\d++){3}[A-Za-z\d]*+\Z)(?:[a-z\d._-]++|[A-Z\d._-]++)")
"""A name has one letter case. A single word with digits in three places is no name."""
_JSON_START_PATTERN = re.compile(r'[\s\[]*+\{\s*+"')
_MIN_VALUE_LENGTH = 8
_MAX_NAME_LENGTH = 120


@dataclass(frozen=True, repr=False)
class DeclaredSecrets:
    """`file_paths` are secret as a whole, and `env_paths` except for their keys. `values` must not be shown."""

    file_paths: frozenset[str] = frozenset()
    env_paths: frozenset[str] = frozenset()
    values: frozenset[str] = frozenset()

    @classmethod
    def from_parts(cls, parts: Iterable[DeclaredSecrets]) -> DeclaredSecrets:
        all_parts = list(parts)
        return cls(
            file_paths=frozenset(path for part in all_parts for path in part.file_paths),
            env_paths=frozenset(path for part in all_parts for path in part.env_paths),
            values=frozenset(value for part in all_parts for value in part.values),
        )

    def add_file_values(self, files: Files) -> DeclaredSecrets:
        """Return a copy that also has the values of the secret ones among `files`."""
        values = set(self.values)
        for path in filter(self.has_file, files):
            values.update(_iter_distinctive_values(basename(path), files[path].decode(errors="replace")))
        return DeclaredSecrets(self.file_paths, self.env_paths, frozenset(values))

    def has_file(self, path: str) -> bool:
        return path in self.file_paths or path in self.env_paths

    def hide_file(self, path: str, text: str) -> str:
        """Hide each line of a secret file. Other files stay as they are."""
        if not self.has_file(path):
            return text
        return "\n".join(_hide_line(line, self.find_visible_key(path, line)) for line in text.split("\n"))

    def find_visible_key(self, path: str, line: str) -> str:
        """Return the start of a secret file's line that is no secret."""
        is_env_file = path in self.env_paths and path not in self.file_paths
        key = _ENV_KEY_PATTERN.match(line) if is_env_file else None
        return key[0] if key else ""

    def hide_copies(self, text: str) -> str:
        for spelling in self.find_copies(text.encode(errors="replace")):
            text = text.replace(spelling, SENSITIVE_MARKER)
        return text

    def find_copies(self, content: bytes) -> list[str]:
        """Return the values in the content, as it encodes them. The longest come first, as one can contain another."""
        prefixes = set()
        for pattern in self._prefix_patterns:
            position = 0
            while match := pattern.search(content, position):
                prefixes.add(match.group().decode())
                position = match.start() + 1
        candidates = (spelling for prefix in prefixes for spelling in self._spellings_by_prefix[prefix])
        copies = [spelling for spelling in candidates if spelling.encode() in content]
        return sorted(copies, key=lambda spelling: (-len(spelling), spelling))

    @cached_property
    def digest(self) -> bytes:
        """Empty if nothing is declared."""
        facts = [sorted(self.file_paths), sorted(self.env_paths), sorted(self.values)]
        return hashlib.sha256(repr(facts).encode()).digest() if any(facts) else b""

    @cached_property
    def _spellings_by_prefix(self) -> dict[str, set[str]]:
        spellings_by_prefix = defaultdict(set)
        for value in self.values:
            for spelling in list_copy_encodings(value):
                spellings_by_prefix[spelling[:_MIN_VALUE_LENGTH]].add(spelling)
        return spellings_by_prefix

    @cached_property
    def _prefix_patterns(self) -> list[BytePattern]:
        """Whole values can be so long and so many that RE2 refuses their pattern."""
        return list(map(compile_re2_pattern, iter_literals_patterns(self._spellings_by_prefix)))


def read_declared_secrets(path: str, content: bytes) -> DeclaredSecrets:
    """Return what one file declares by itself. The marks of Terraform's variables span several files."""
    if not path.endswith(DECLARING_SUFFIXES) or not compile_re2_pattern(_DECLARATION_PATTERN).search(content):
        return DeclaredSecrets()
    values: set[str] = set()
    # A bundle of manifests can have one small Secret among megabytes of definitions.
    documents = [content] if path.endswith(TERRAFORM_SUFFIXES) else content.split(b"\n---")
    for document in filter(compile_re2_pattern(_DECLARATION_PATTERN).search, documents):
        text = document.decode(errors="replace")
        for start, end in _locate_declared_values(text):
            name = _LAST_NAME_PATTERN.search(text, max(0, start - _MAX_NAME_LENGTH), start)
            values.update(_iter_distinctive_values(name[1] if name else "", text[start:end]))
    sources = read_generator_sources(path, content)
    # A resource or a patch stays readable, or else naming it in a generator would hide its effect.
    open_paths = {path, *sources.other_paths}
    return DeclaredSecrets(
        file_paths=sources.file_paths - open_paths,
        env_paths=sources.env_paths - open_paths,
        values=frozenset(values),
    )


def collect_tree_secrets(files: Files, marks: SensitiveNames) -> DeclaredSecrets:
    """Return what the files of one commit declare, and add their Terraform marks to `marks`."""
    marks.add_files(files)
    secrets = DeclaredSecrets.from_parts(read_declared_secrets(path, files[path]) for path in files)
    return DeclaredSecrets.from_parts([secrets.add_file_values(files), collect_marked_values(marks)])


def _locate_declared_values(text: str) -> list[tuple[int, int]]:
    if _JSON_START_PATTERN.match(text):  # the search for JSON is slow
        spans = [
            (match.start, match.end, match.kind) for match in find_structural_secrets_in_text(text).matches
        ]
    else:
        spans = list(find_declared_secrets(text))
    return [(start, end) for start, end, kind in spans if kind == "secret-data"]


def collect_marked_values(marks: SensitiveNames) -> DeclaredSecrets:
    """Return the values that Terraform code marks as sensitive."""
    values = set(filter(guards.is_password_looking, marks.collect_values()))
    for name, text in marks.iter_named_values():
        values.update(_iter_distinctive_values(name, text))
    # A string with an interpolation is code.
    return DeclaredSecrets(
        values=frozenset(
            value for value in values if "${" not in value and not MARKER_TEXT_PATTERN.search(value)
        )
    )


def _iter_distinctive_values(name: str, secret_text: str) -> Iterator[str]:
    """Yield the parts of a declared secret that no harmless text has by chance. It may be a whole file of settings."""
    if len(secret_text) < _MIN_VALUE_LENGTH or secret_text.startswith("ENC["):  # SOPS has encrypted it
        return
    texts = [secret_text]
    if decoded_bytes := decode_base64_text(secret_text.encode()):
        texts.append(decoded_bytes.decode())
    for text in texts:
        lines = text.strip().splitlines()
        named_values = [(name if len(lines) == 1 else "", line.strip()) for line in lines]
        for index, (_, line) in enumerate(named_values):
            if setting := _SETTING_PATTERN.fullmatch(line):
                named_values[index] = (setting[1], setting[2].strip("\"',;"))
        # The rules find the password inside a URL or a command.
        spans = Redactor().copy_for_matching().clean(Untrusted(text)).spans
        named_values += [(span.kind, text[span.start : span.end]) for span in spans]
        yield from (value for value_name, value in named_values if _is_distinctive(value_name, value))


def _is_distinctive(name: str, value: str) -> bool:
    if len(value) < _MIN_VALUE_LENGTH or "\n" in value or MARKER_TEXT_PATTERN.search(value):
        return False
    if guards.is_random_looking(value):
        return True
    is_reference = guards.is_placeholder(value.replace("$$", "$"))  # templates double the sign
    is_empty_setting = value.endswith("=")
    if is_reference or is_empty_setting or guards.is_quantity_or_date(value):
        return False
    # `orders-db-1` is a name under `host`, and `s3cr3t-pa55` is none under `password`.
    if rate_secret_likelihood(name) is SecretLikelihood.SURE:
        return is_telling_password(value) or guards.is_uuid(value)
    return is_telling_password(value) and not _PLAIN_NAME_PATTERN.fullmatch(value)


def _hide_line(line: str, visible_start: str) -> str:
    value = line.removeprefix(visible_start).strip()
    if not value or MARKER_TEXT_PATTERN.fullmatch(value):  # a marker's number shows whether the value changed
        return line
    return visible_start + FILE_MARKER
