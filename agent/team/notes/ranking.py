"""Ranks notes with the index's terms and BM25. It yields only ids: texts and rights are read anew for each use."""

from __future__ import annotations

import threading
from collections import Counter
from collections.abc import Iterator

from sqlalchemy import func, select

from interlock.core.store import Store
from interlock.core.store.tables import team_note
from interlock.index.ranking.bm25 import Postings, build_postings, compute_idf, compute_length_norms
from interlock.index.ranking.terms import extract_query_terms

_CONTEXT_WEIGHT = 0.3
_VERSION_QUERY = select(
    select(func.count()).select_from(team_note).scalar_subquery(),
    select(func.max(team_note.c.at)).scalar_subquery(),
)


class NoteRanking:
    """The postings of one process. They are rebuilt after any replica has changed the notes."""

    def __init__(self, store: Store) -> None:
        self._store = store
        self._lock = threading.Lock()
        self._version: tuple[object, ...] = ()
        self._note_ids: list[str] = []
        self._postings: Postings | None = None
        self._counts_by_text: dict[str, Counter[str]] = {}

    def has_notes(self) -> bool:
        """Return whether a search is worthwhile. The search itself notices that the last note is gone."""
        return bool(self._note_ids or self._load_postings()[0])

    def rank_note_ids(self, query: str, context: str = "") -> Iterator[str]:
        """Yield the matching notes, best first and then newest first. The words of `context` count less."""
        note_ids, postings = self._load_postings()
        if postings is None:
            return
        weights = dict.fromkeys(extract_query_terms(context), _CONTEXT_WEIGHT)
        weights |= dict.fromkeys(extract_query_terms(query), 1.0)
        for term in weights:
            weights[term] *= compute_idf(len(note_ids), postings.count_documents_with_term(term, None))
        length_norms = compute_length_norms(postings.lengths, float(postings.lengths.mean()) or 1.0)
        scores = postings.score_documents(weights, length_norms)
        positions = scores.nonzero()[0]
        # Most callers stop after a few notes, so the many weak matches are sorted only on demand.
        is_strong = scores[positions] > scores.max() / 2
        for group in (positions[is_strong], positions[~is_strong]):
            for position in group[(-scores[group]).argsort(kind="stable")]:
                yield note_ids[position]

    def _load_postings(self) -> tuple[list[str], Postings | None]:
        with self._lock, self._store.read() as connection:
            version = tuple(connection.execute(_VERSION_QUERY).one())
            if version != self._version:
                query = select(team_note.c.id, team_note.c.subject, team_note.c.text)
                rows = connection.execute(query.order_by(team_note.c.at.desc())).all()
                self._index_texts([f"{row.subject} {row.text}" for row in rows])
                self._note_ids = [row.id for row in rows]
                self._version = version
            return self._note_ids, self._postings

    def _index_texts(self, texts: list[str]) -> None:
        self._counts_by_text = {
            text: self._counts_by_text.get(text) or Counter(extract_query_terms(text)) for text in texts
        }
        self._postings = build_postings([self._counts_by_text[text] for text in texts]) if texts else None
