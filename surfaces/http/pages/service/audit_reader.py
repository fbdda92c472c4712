"""Selects the audit records for one reader's search. The page and the downloads both read through it."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import lru_cache, partial

from interlock.core.audit import Record
from interlock.core.audit.pseudonyms import replace_pseudonyms_with_names
from interlock.core.audit.search import AuditSelection, iter_audit_batches
from interlock.core.audit.settings import AuditSettings
from interlock.core.formats.json_view import iter_json_strings
from interlock.core.identity import Principal
from interlock.surfaces.http.pages.chat.context import ChatContext
from interlock.surfaces.http.pages.filters import ListFilter
from interlock.surfaces.http.pages.service.audit import build_search_word, matches_audit_filter
from interlock.surfaces.http.pages.service.audit_changes import add_changes_to_records, find_visible_change
from interlock.surfaces.http.pages.service.audit_questions import (
    add_questions_to_records,
    remove_question_traces,
)

_PARAMETERS = ("q", "category", "person", "from", "to", "before")
_MAX_CACHED_CHANGES = 500


class AuditReader:
    """Raises BadInput if the search is invalid."""

    def __init__(self, context: ChatContext, reader: Principal, parameters: Mapping[str, str]) -> None:
        self.runtime = context.runtime
        self.reader = reader
        self.can_read_all_questions = self.runtime.settings.get_section(AuditSettings).show_questions
        self.names = context.auth.load_names()
        self.id_by_pseudonym = self.runtime.audit.names()
        self.filter = ListFilter({name: parameters.get(name, "") for name in _PARAMETERS})
        self._find_change = lru_cache(_MAX_CACHED_CHANGES)(
            partial(find_visible_change, context.change_client, reader)
        )
        name_by_pseudonym = {
            pseudonym: self.names.format_name_with_id(id) for pseudonym, id in self.id_by_pseudonym.items()
        }
        self._selection = AuditSelection(
            principal=self.filter.parameters["person"],
            first_day=self.filter.parse_day("from"),
            last_day=self.filter.parse_day("to"),
            kind_prefix=self.filter.parameters["category"],
            before_seq=self.filter.before_number or self.runtime.audit.size() + 1,
            words=[build_search_word(word, name_by_pseudonym) for word in self.filter.words],
        )

    def iter_records(self, *, is_oldest_first: bool = False) -> Iterator[tuple[Record, Record]]:
        """Yield each match as it is stored, and as it is shown: with ids, and with its question or change.

        Neither has the traces of a question that the reader may not read, so no search finds them.
        """
        runtime = self.runtime
        for whole_batch in iter_audit_batches(
            runtime.audit, self._selection, is_oldest_first=is_oldest_first
        ):
            batch = list(filter(self._names_selected_person, map(self._hide_foreign_question, whole_batch)))
            records = [
                replace(record, body=replace_pseudonyms_with_names(record.body, self.id_by_pseudonym))
                for record in batch
            ]
            records = add_questions_to_records(
                records, runtime.conversations, self.reader.id, shows_all=self.can_read_all_questions
            )
            records = add_changes_to_records(records, runtime.store, self._find_change)
            for stored_record, record in zip(batch, records, strict=True):
                if matches_audit_filter(record, self.filter, self.names):
                    yield stored_record, record

    def _hide_foreign_question(self, record: Record) -> Record:
        is_own = self.id_by_pseudonym.get(str(record.body.get("principal"))) == self.reader.id
        return record if is_own or self.can_read_all_questions else remove_question_traces(record)

    def _names_selected_person(self, record: Record) -> bool:
        """The database also finds a person in the hidden fields."""
        person_id = self._selection.principal
        return not person_id or person_id in map(self.id_by_pseudonym.get, iter_json_strings(record.body))

    def describe_search(self) -> str:
        return self.filter.describe_search(self.names.format_name)
