"""Reads the files of a question once, and keeps them for follow-up questions on any replica.

Guarantee: only redacted content is stored, and only its own conversation finds it. A process reads one file at a time.

Retention counts from the last question that brought the file. Two files of one name in one message become
`1/NAME` and `2/NAME`.
"""

from __future__ import annotations

import hashlib
import io
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Protocol, cast

from sqlalchemy import ColumnElement, select, update
from sqlalchemy.dialects import postgresql, sqlite

from interlock.agent.intake.quotes import Quote, Upload
from interlock.core.cancellation import raise_if_stopped
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, InterlockError
from interlock.core.process.channel import Channel, parse_value
from interlock.core.redaction import Redactor
from interlock.core.store import Store
from interlock.core.store.tables import attached_file
from interlock.tools.analysis.sql.files.packing import DecodedFile
from interlock.tools.analysis.sql.inputs import Attachment
from interlock.tools.analysis.sql.process import QueryLimit

_FILE_READERS = QueryLimit(1)
_MAX_EARLIER_FILES = 20
_STORED_FORMAT = "decoded-file-1"
_GONE_REASON = "it is no longer stored; attach it again"


class UploadServices(Protocol):
    """What storing a file needs."""

    @property
    def store(self) -> Store: ...
    @property
    def redactor(self) -> Redactor: ...


def store_upload(runtime: UploadServices, upload: Upload, conversation: str, principal_id: str) -> str:
    """Decode, redact and store a file, unless the conversation has it already. Return its key.

    Raises BadInput with a reason that calls the file "it".
    """
    if upload.key and _renew_file(runtime, conversation, upload.key):
        return upload.key
    if upload.load_content is None:
        raise BadInput(_GONE_REASON)
    with _FILE_READERS.hold_place():
        content = upload.load_content()
        key = upload.key or runtime.redactor.compute_keyed_digest(
            hashlib.sha256(content).hexdigest() + upload.name
        )
        if _renew_file(runtime, conversation, key):
            return key
        file = _decode_upload(upload, content, runtime.redactor)
        del content
        stream = io.BytesIO()
        Channel(stream, stream).send_message(_STORED_FORMAT, file)
        row = {
            "conversation": conversation,
            "digest": key,
            "principal": principal_id,
            "name": runtime.redactor.clean_text(upload.name),
            "at": SystemClock().now().isoformat(),
            "preview": file.text,
            "unread_reason": file.unread_reason,
            "content": stream.getvalue(),
        }
        with runtime.store.write() as connection:
            dialect = postgresql if connection.dialect.name == "postgresql" else sqlite
            connection.execute(dialect.insert(attached_file).on_conflict_do_nothing(), row)
    return key


def read_uploads(
    runtime: UploadServices, quotes: Sequence[Quote], conversation: str, asker_id: str
) -> tuple[Quote, ...]:
    """Give each quote of a file the text that a model sees, or the reason why there is none."""
    return tuple(_read_upload(runtime, quote, conversation, asker_id) for quote in quotes)


def list_earlier_files(store: Store, conversation: str, asker_id: str) -> list[Attachment]:
    """Return the asker's latest files in the conversation, oldest first."""
    query = (
        select(attached_file.c.name, attached_file.c.digest, attached_file.c.unread_reason)
        .where(attached_file.c.conversation == conversation, attached_file.c.principal == asker_id)
        .order_by(attached_file.c.at.desc())
        .limit(_MAX_EARLIER_FILES)
    )
    with store.read() as connection:
        rows = connection.execute(query).all()
    return [
        Attachment(f"file {name}", "", unread_reason, partial(_load_file, store, conversation, key))
        for name, key, unread_reason in reversed(rows)
    ]


def _read_upload(runtime: UploadServices, quote: Quote, conversation: str, asker_id: str) -> Quote:
    if quote.upload is None:
        return quote
    try:
        key = store_upload(runtime, quote.upload, conversation, next(iter(quote.author_ids), asker_id))
    except InterlockError as error:
        raise_if_stopped()
        reason = "; ".join(filter(None, [error.message, error.hint]))
        refused_file = partial(DecodedFile, "", problem=reason)
        unread_reason = f"all but its preview: {reason}" if quote.text else reason
        return replace(quote, unread_reason=unread_reason, load_file=refused_file)
    query = select(attached_file.c.preview, attached_file.c.unread_reason).where(
        _match_file(conversation, key)
    )
    with runtime.store.read() as connection:
        text, unread_reason = connection.execute(query).first() or ("", _GONE_REASON)
    load_file = partial(_load_file, runtime.store, conversation, key)
    return replace(quote, text=text, unread_reason=unread_reason, load_file=load_file)


def _decode_upload(upload: Upload, content: bytes, redactor: Redactor) -> DecodedFile:
    """A file with a key comes again with each follow-up, so its refusal is stored too."""
    from interlock.tools.analysis.sql.files.decoding import decode_file

    try:
        return decode_file(upload.name, content, redactor)
    except BadInput as error:
        if not upload.key:
            raise
        return DecodedFile("", unread_reason=redactor.clean_text(error.message))


def _renew_file(runtime: UploadServices, conversation: str, key: str) -> bool:
    """Make a stored file the newest of its name. Return whether it is stored."""
    statement = update(attached_file).where(_match_file(conversation, key))
    with runtime.store.write() as connection:
        return bool(connection.execute(statement.values(at=SystemClock().now().isoformat())).rowcount)


def _load_file(store: Store, conversation: str, key: str) -> DecodedFile:
    with store.read() as connection:
        content = connection.execute(
            select(attached_file.c.content).where(_match_file(conversation, key))
        ).scalar()
    if content is None:
        raise BadInput(_GONE_REASON)
    stream = io.BytesIO(content)
    _, value = Channel(stream, stream).receive_message()
    return cast(DecodedFile, parse_value(value, DecodedFile))


def _match_file(conversation: str, key: str) -> ColumnElement[bool]:
    return (attached_file.c.conversation == conversation) & (attached_file.c.digest == key)
