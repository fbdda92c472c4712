"""Carries typed values between two processes, one of which does not trust the other.

A message is a JSON document, followed by the byte strings that it refers to. The receiver checks each size before
it reads, and chooses the type of each value itself. No message can name a class or make the receiver import code.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Set
from dataclasses import dataclass, fields, is_dataclass
from functools import cache
from io import BufferedIOBase
from pathlib import PurePath
from typing import Any

from pydantic import BaseModel, ConfigDict, TypeAdapter

MAX_DOCUMENT_BYTES = 16_000_000
MAX_MESSAGE_BYTES = 400_000_000
_SIZE_BYTES = 8
_ATTACHMENT_KEY = "\0bytes"


class BrokenChannel(Exception):
    """The other process has ended, or its message was refused. The text quotes nothing that it sent."""


@dataclass(frozen=True)
class Channel:
    """One end of a connection. Without `max_bytes`, it accepts messages of any size."""

    reader: BufferedIOBase
    writer: BufferedIOBase
    max_bytes: int | None = None

    def send_message(self, kind: str, value: object) -> None:
        attachments: list[bytes] = []
        document = json.dumps([kind, value], default=lambda part: _encode_value(part, attachments)).encode()
        try:
            self.writer.writelines([len(document).to_bytes(_SIZE_BYTES), document, *attachments])
            self.writer.flush()
        except OSError:
            raise BrokenChannel("it ended early") from None

    def receive_message(self) -> tuple[str, object]:
        """Return the kind and the value of the next message. Pass the value to `parse_value`."""
        total_bytes = int.from_bytes(self._read_bytes(_SIZE_BYTES))
        if self.max_bytes and total_bytes > MAX_DOCUMENT_BYTES:
            raise BrokenChannel("its message is too large")

        def read_attachment(mapping: dict[str, object]) -> object:
            nonlocal total_bytes
            size = mapping.get(_ATTACHMENT_KEY)
            if not isinstance(size, int) or size < 0:
                return mapping
            total_bytes += size
            if self.max_bytes and total_bytes > self.max_bytes:
                raise BrokenChannel("its message is too large")
            return self._read_bytes(size)

        try:
            kind, value = json.loads(self._read_bytes(total_bytes), object_hook=read_attachment)
        except ValueError, TypeError, RecursionError:
            raise BrokenChannel("its message is malformed") from None
        return parse_value(kind, str), value

    def _read_bytes(self, size: int) -> bytes:
        try:
            content = self.reader.read(size)
        except OSError:
            content = b""
        if len(content) != size:
            raise BrokenChannel("it ended early")
        return content


def parse_value(value: object, value_type: Any) -> Any:  # noqa: ANN401 - unions are no `type[T]`
    """Return a received value as `value_type`. Raises BrokenChannel if it does not fit."""
    try:
        return _build_adapter(value_type).validate_python([value])[0]
    except ValueError:
        raise BrokenChannel("its message has the wrong type") from None


@cache
def _build_adapter(value_type: Any) -> TypeAdapter[Any]:  # noqa: ANN401
    # Pydantic takes no configuration for a bare model or dataclass.
    return TypeAdapter(list[value_type], config=ConfigDict(arbitrary_types_allowed=True))


def _encode_value(value: object, attachments: list[bytes]) -> object:
    if isinstance(value, bytes):
        attachments.append(value)
        return {_ATTACHMENT_KEY: len(value)}
    if isinstance(value, BaseModel):  # `model_dump` would drop the fields that are not stored
        return {name: getattr(value, name) for name in sorted(value.model_fields_set)}
    if is_dataclass(value):
        return {field.name: getattr(value, field.name) for field in fields(value)}
    if isinstance(value, Mapping):
        return dict(value)
    if isinstance(value, Set):
        return sorted(value)
    if isinstance(value, PurePath):
        return str(value)
    raise TypeError(f"a {type(value).__name__} cannot be sent")
