"""The form in which a question waits in the database.

Threat: the queue holds a secret, or answers for somebody who has lost access.
Mechanism: all text is redacted, pictures stay in memory, and a token is only named. Each attempt checks the asker.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import asdict, dataclass, field, replace
from datetime import datetime, timedelta
from hashlib import sha256

from pydantic import TypeAdapter

from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.intake.model import MAX_QUESTION_LENGTH, Question
from interlock.agent.intake.note_request import NoteRequest
from interlock.agent.intake.quotes import Quote, Upload
from interlock.agent.runtime import Runtime
from interlock.core.clock import SystemClock
from interlock.core.errors import Unauthenticated, Unreachable
from interlock.core.identity.settings import IdentitySettings
from interlock.core.identity.supplied_tokens import load_supplied_tokens
from interlock.core.identity.tokens import Tokens
from interlock.core.principal import Principal
from interlock.core.strict_model import defer_type_adapter

MAX_QUEUE_TIME = timedelta(hours=1)
"""A login cannot be verified again, so it counts only this long. That also ends the questions in an old backup."""
_LOST_PICTURE_REASON = "pictures are not stored, and the replica that had it has ended"


def build_file_quote(name: str, key: str) -> Quote:
    """Return the quote of a file that is already stored."""
    return Quote("question", f"file {name}", upload=Upload(name, key=key))


@dataclass(frozen=True)
class QueuedQuestion:
    """A redacted question and its asker. `token_id` is empty for a login or a certificate."""

    text: str
    alert: Alert | None
    note_request: NoteRequest | None
    cluster: str
    conversation: str
    picture_digests: dict[str, str]
    principal: Principal
    aliases: tuple[str, ...]
    token_id: str
    accepted_at: datetime
    file_names_by_key: dict[str, str] = field(default_factory=dict)
    has_request_scope: bool = True
    command_id: str = ""

    @classmethod
    def from_question(cls, question: Question, token_id: str, runtime: Runtime) -> QueuedQuestion:
        redact = runtime.redactor.clean_text
        alert = question.alert
        if alert:
            redacted_fields, _ = runtime.redactor.clean_value(json.loads(_encode_json(asdict(alert))))
            alert = _ALERT_ADAPTER.validate_python(redacted_fields)
        note = question.note_request
        if note:
            note = replace(note, text=redact(note.text), note_id=redact(note.note_id))
        is_known_cluster = question.cluster in runtime.clusters.names
        return cls(
            text=redact(question.text),
            alert=alert,
            note_request=note,
            cluster=question.cluster if is_known_cluster else redact(question.cluster),
            conversation=question.conversation,
            picture_digests={
                quote.source: sha256(quote.load_picture()).hexdigest()
                for quote in question.quotes
                if quote.load_picture
            },
            principal=question.principal,
            aliases=question.fed_by,
            token_id=token_id,
            accepted_at=SystemClock().now(),
            file_names_by_key={
                quote.upload.key: redact(quote.upload.name) for quote in question.quotes if quote.upload
            },
            has_request_scope=question.has_request_scope,
            command_id=question.command_id,
        )

    @classmethod
    def from_json(cls, document: str) -> QueuedQuestion:
        return _QUESTION_ADAPTER.validate_python(json.loads(document))

    def to_json(self) -> str:
        """Return text, because PostgreSQL's JSON functions refuse some values that an alert may hold."""
        return _encode_json(asdict(self))

    def compute_digest(self) -> str:
        """Return a digest of what was asked. It is made after redaction, so it cannot confirm a guessed secret."""
        alert = self.alert and asdict(self.alert)
        content = [
            self.text,
            alert,
            self.cluster,
            self.conversation,
            self.picture_digests,
            *self.file_names_by_key,
        ]
        return sha256(json.dumps(content, default=str, sort_keys=True).encode()).hexdigest()

    def build_question(self, key: str, pictures: Sequence[Quote]) -> Question:
        quotes = list(pictures) or [
            Quote("question", source, unread_reason=_LOST_PICTURE_REASON) for source in self.picture_digests
        ]
        quotes += [build_file_quote(name, file_key) for file_key, name in self.file_names_by_key.items()]
        if overflow := self.text[MAX_QUESTION_LENGTH:]:  # A marker can be longer than what it hides.
            quotes.append(Quote("question", "the end of the question", overflow))
        return Question(
            self.text[:MAX_QUESTION_LENGTH],
            self.principal,
            self.conversation,
            alert=self.alert,
            cluster=self.cluster,
            fed_by=self.aliases,
            key=key,
            quotes=tuple(quotes),
            note_request=self.note_request,
            has_request_scope=self.has_request_scope,
            command_id=self.command_id,
        )

    def require_valid_asker(self, runtime: Runtime) -> None:
        """Check the credential again. The policy and the directory are asked for each read in any case."""
        if SystemClock().now() - self.accepted_at > MAX_QUEUE_TIME:
            raise Unreachable("this question has waited for more than an hour", hint="ask again")
        is_same_person = runtime.people.list_ids_of_person(self.principal.id).issuperset(self.aliases)
        if not is_same_person or (self.token_id and not self._is_token_in_force(runtime)):
            raise Unauthenticated(
                "the credential of this question is no longer valid", hint="ask again with a valid one"
            )

    def _is_token_in_force(self, runtime: Runtime) -> bool:
        supplied_tokens = load_supplied_tokens(runtime.settings.get_section(IdentitySettings).tokens)
        if any(token.id == self.token_id for token in supplied_tokens):
            return True
        return Tokens(runtime.store, SystemClock()).is_in_force(self.token_id)


_ALERT_ADAPTER: TypeAdapter[Alert] = defer_type_adapter(Alert)
_QUESTION_ADAPTER: TypeAdapter[QueuedQuestion] = defer_type_adapter(QueuedQuestion)


def _encode_json(fields: object) -> str:
    return json.dumps(fields, default=datetime.isoformat)
