"""The knowledge base of a deployment: its own sources, the code of a replay (a recorded cluster) and the
runbooks that come with the product.

They are indexed on first use.

Guarantees: Every line passes through the redactor. A page can be read only by the path under which it was
shown, so nothing outside the sources can be read. The deployment's own pages rank before shipped pages of the
same quality. `seen_by` returns a view that contains only the sources that one principal may see. A view
stays at the commits at which it was made; the knowledge base itself follows every fetch.
"""

from __future__ import annotations

import hashlib
import threading
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, suppress
from copy import copy
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase
from pathlib import Path
from typing import TYPE_CHECKING

from interlock.core.errors import BadInput, NotFound
from interlock.core.evidence.gaps import report_gap
from interlock.core.policy.egress import Origins, can_send_to_provider
from interlock.core.source_outages import hold_lock_within_deadline
from interlock.tools.knowledge.access import MayRead, build_source_access_predicate
from interlock.tools.knowledge.cited_pages import CitedPageAccess
from interlock.tools.knowledge.folders import KnowledgeSource, validate_source_reader_isolation
from interlock.tools.knowledge.layout import LayoutTracker, RefreshIntervals, SourceLayout
from interlock.tools.knowledge.page import Page, iter_page_paths, read_page
from interlock.tools.knowledge.repositories import (
    NamedSource,
    name_sources,
    qualify_bare_path,
    resolve_source_path,
)

if TYPE_CHECKING:
    from interlock.core.identity import Principal
    from interlock.core.policy import Policy
    from interlock.index.chunks import ContentKind, FileWarning, RedactText
    from interlock.index.code.cache_file import CacheFolder
    from interlock.index.code.redacted_files import RedactedFileCache, RedactedFiles
    from interlock.index.code.snapshots import CodeTracker
    from interlock.index.embedding import Embedder
    from interlock.index.library import IndexOptions, Source, VectorStoreFactory
    from interlock.index.library import Library as Opened
    from interlock.index.search import Hit, SearchResults
    from interlock.index.store.embedded_chroma import EmbeddedChroma
    from interlock.index.store.folder_lease import FolderLease
    from interlock.index.store.shared_location import SharedIndexes
    from interlock.tools.iac.rendering.basis.setup import EvaluationSetup
    from interlock.tools.iac.repositories.evaluation_setups import EvaluationSetups


_INSTALLED_RUNBOOKS_SUFFIXES = ("-packages/interlock/runbooks", "/src/interlock/runbooks")


@dataclass(frozen=True)
class KnowledgeOptions:
    """Options for reading, caching and embedding sources.

    `clean` is the redactor, which preserves the number of lines. `rules` identifies the redactor and its
    rules; text that was cached under other rules is not used. `team` is where replicas share their indexes.
    `embedder` and `remotes` are called at the first search. `provider` is the provider of the embedding
    model, or '' if no text leaves this machine. The provider receives no text from sources that `embeds`
    rejects. With `read_only`, questions store no redacted text.
    """

    clean: RedactText
    rules: str
    cache_dir: Path | None = None
    embedder: Callable[[], tuple[Embedder | None, str]] = lambda: (None, "")
    remotes: VectorStoreFactory = lambda _source, _model: None
    provider: str = ""
    embeds: Callable[[str], bool] = lambda _label: True
    team: SharedIndexes | None = None
    use_embedded_chroma: bool = True
    refresh: RefreshIntervals = field(default_factory=RefreshIntervals)
    read_only: bool = False
    setups: EvaluationSetups | None = None


@dataclass
class _SharedLibraryState:
    """State that all views of one knowledge base share.

    `indexed_stamp` is the stamp of the layout whose files were last written to the stored indexes.
    """

    lock: threading.RLock = field(default_factory=threading.RLock)
    last_fetch_marker: str = ""
    indexed_stamp: Hashable = None
    chroma: EmbeddedChroma | None = None
    redactor_lease: FolderLease | None = None
    embedder: tuple[Embedder | None, str] | None = None
    file_caches: dict[str, RedactedFileCache] = field(default_factory=dict)


class KnowledgeBase:
    """The runbooks and infrastructure code that can be searched and read."""

    def __init__(
        self,
        folders: Sequence[KnowledgeSource],
        *,
        clean: RedactText | None = None,
        rules: str = "",
        use_shipped_runbooks: bool = True,
        cache_dir: Path | None = None,
        means: KnowledgeOptions | None = None,
    ) -> None:
        """Store the configuration without reading any source.

        `folders` are the deployment's own folders and a replay's code. `use_shipped_runbooks` adds the
        runbooks that come with the product.

        `clean` is the redactor, which preserves the number of lines. `rules` identifies the redactor and its
        rules; text that was cached under other rules is not used. `cache_dir` stores the index between runs;
        without it no index is stored. `means` replaces these three arguments with the full options for
        reading, caching and embedding.
        """
        self._configured_sources = tuple(folders)
        validate_source_reader_isolation(self._configured_sources)
        self.means = means or KnowledgeOptions(_require_redactor(clean), rules, cache_dir)
        self._use_shipped_runbooks = use_shipped_runbooks
        self._searches_shipped_runbooks = use_shipped_runbooks
        self._shared_state = _SharedLibraryState()
        self.layouts = LayoutTracker(self._configured_sources, self.means.cache_dir, self.means.refresh)
        self._pinned_layout: SourceLayout | None = None
        self._visible_sources: tuple[KnowledgeSource, ...] | None = None
        self.hidden = 0
        self._origins: Callable[[], Origins] = Origins
        self._may_embed: Callable[[], bool] = lambda: True

    @property
    def folders(self) -> tuple[KnowledgeSource, ...]:
        """The deployment's own sources.

        Git repositories appear as their local checkouts, and are fetched if they never were.
        """
        return self._layout.folders if self._visible_sources is None else self._visible_sources

    @property
    def configured_sources(self) -> tuple[KnowledgeSource, ...]:
        """The sources as they were configured, including hidden ones and those that could not be opened."""
        return tuple(self._configured_sources)

    def may_see_cited(self, may: MayRead, pages: Iterable[tuple[str, str]]) -> bool:
        """Return whether a reader may see all of the pages that were cited earlier.

        `may` says whether the reader may read a source. Each page is a folder and a path in that folder.
        Shipped runbooks are always visible. A page that no configured source includes now is hidden.
        """
        access = CitedPageAccess({*self._configured_sources, *self.folders}, may)
        return all(
            _is_shipped_page(folder, path) or access.can_see_page(folder, path) for folder, path in pages
        )

    def seen_by(self, policy: Policy, principal: Principal) -> KnowledgeBase:
        """Return the view of the knowledge base that a principal may see.

        The principal's questions are sent to a hosted embedding model only if the policy allows it.
        """
        view = self.restricted(build_source_access_predicate(policy, principal))
        origins = self._origins
        if provider := self.means.provider:
            view._may_embed = lambda: can_send_to_provider(
                policy, principal, provider, "embedding", origins()
            )
        return view

    def asked_with(self, origins: Callable[[], Origins]) -> KnowledgeBase:
        """Return the knowledge base for one question, whose text may contain data from `origins`.

        `origins` returns the clusters and sources of that data. `seen_by` uses them to decide whether the
        question may be sent to a hosted embedding model.
        """
        if not self.means.provider:
            return self
        library = copy(self)
        library._origins = origins
        return library

    def restricted(self, may: MayRead) -> KnowledgeBase:
        """Return a view without the sources that `may` rejects."""
        view = self._pin_layout()
        is_unrestricted = not any(folder.readers or folder.remote for folder in self._configured_sources)
        if is_unrestricted and all(map(may, self._configured_sources)):
            return view
        all_labels = {source.label for source in view.folders}
        view._visible_sources = tuple(filter(may, view.folders))
        # A restricted wiki page is not counted as a hidden source, because the count would reveal that it
        # exists.
        view.hidden += len(all_labels - {source.label for source in view.folders})
        return view

    def _pin_layout(self) -> KnowledgeBase:
        """Return a view that later fetches do not affect."""
        view = copy(self)
        view._pinned_layout = self._layout
        return view

    def limited_to(self, labels: Collection[str]) -> KnowledgeBase:
        """Return a view with only those of the deployment's sources whose path or Git URL matches a pattern
        in `labels`.

        Without patterns, the whole knowledge base is returned. The shipped runbooks are not filtered.
        """
        if not labels:
            return self
        view = self.restricted(lambda source: any(fnmatchcase(source.label, label) for label in labels))
        view.hidden = self.hidden  # sources that were not requested do not count as hidden
        return view

    def select_sources(self, labels: Collection[str], *, use_shipped_runbooks: bool) -> KnowledgeBase:
        """Return a view with only the sources that have these labels. The others do not count as hidden."""
        view = self._pin_layout()
        view._visible_sources = tuple(source for source in view.folders if source.label in labels)
        view._searches_shipped_runbooks = self._use_shipped_runbooks and use_shipped_runbooks
        return view

    def search(self, query: str, k: int = 10, kind: ContentKind | None = None) -> list[Hit]:
        """Return the best pages: first the deployment's good matches, then good matches in shipped runbooks,
        then weak matches.
        """
        return self.find(query, k, kind)[0]

    def find(
        self, query: str, k: int = 10, kind: ContentKind | None = None
    ) -> tuple[list[Hit], tuple[str, ...]]:
        """Return the best pages and messages about the limits of the search."""
        results = self.results(query, k, kind)
        return list(results.hits), results.limits

    def results(self, query: str, k: int = 10, kind: ContentKind | None = None) -> SearchResults:
        """Return the best pages, the limits of the search, and whether a runbook link led to no page."""
        use_embeddings = self._may_embed()
        view = self._pin_layout()
        visible_paths = [str(folder.path) for folder in view.folders]
        with self._hold_index_lock():
            indexed_library = self._refresh_search_index(view._layout)
            index = indexed_library.index if use_embeddings else indexed_library.index.copy_without_embedder()
        if chroma := self._shared_state.chroma:
            index = chroma.attach_to_index(index)
        shipped_paths = [str(shipped_folder())] if self._searches_shipped_runbooks else []
        results = index.find_best_pages(
            query, k, kind, [*visible_paths, *shipped_paths], low_priority_folders=shipped_paths
        )
        policy_note = f"searched by words alone: the policy keeps this question from {self.means.provider}"
        limits = [
            *([] if use_embeddings else [policy_note]),
            *indexed_library.limits,
            *results.limits,
            *view._list_search_limits(),
        ]
        return replace(results, limits=tuple(dict.fromkeys(limits)))

    def search_with_chroma(self, chroma: EmbeddedChroma) -> None:
        """Load the current vectors into `chroma`, and let it answer for all views. Searches go on meanwhile."""
        layout = self._layout
        with self._shared_state.lock:
            indexed_library = self._refresh_search_index(layout, scan_folders=False)
            index = indexed_library.index
        self._shared_state.chroma = chroma
        chroma.load_generation(index, indexed_library.map_folders_to_source_ids())

    @property
    def notes(self) -> tuple[FileWarning, ...]:
        """Warnings about files that were not read, or were read only in part."""
        view = self._pin_layout()
        visible_paths = [str(folder.path) for folder in view._list_visible_sources()]
        with self._hold_index_lock():
            return self._open_search_index(view._layout).list_folder_warnings(visible_paths)

    def page(self, path: str) -> Page:
        """Read the file that search hits call `path`, from the source that it names or the first that has it.

        Raises NotFound, with the most similar paths, if no folder has it.
        """
        sources = self.list_named_sources()
        for named, inner_path in resolve_source_path(sources, qualify_bare_path(sources, path)):
            if inner_path != path:
                with suppress(NotFound):
                    return read_page([named.source], inner_path, self.means.clean)
        return read_page(self._list_visible_sources(), path, self.means.clean)

    def list_named_sources(self) -> list[NamedSource]:
        """Return the deployment's visible sources with the names that start their paths."""
        return name_sources(self.folders)

    def find_named_source(self, folder: str) -> NamedSource | None:
        return next((named for named in self.list_named_sources() if str(named.source.path) == folder), None)

    def get_path_prefix(self, folder: str) -> str:
        """Return the name of a folder's source if there are several sources, and otherwise ''."""
        named = self.find_named_source(folder)
        return named.name if named and len({source.label for source in self.folders}) > 1 else ""

    def read_redacted_files(self, source: KnowledgeSource) -> RedactedFiles:
        """Return the redacted text of all files of one of `folders`."""
        cache = self.open_file_cache(source)
        return cache.read_files(source.path.resolve(), source.wanted, can_change=not source.commit)

    def open_file_cache(self, source: KnowledgeSource) -> RedactedFileCache:
        """Return the object that follows a source's files. It is the same for as long as the source is."""
        from interlock.index.code.redacted_files import RedactedFileCache
        from interlock.index.store.redactor_folders import locate_redactor_folder

        cache_dir = self._claim_cache()
        source_id = source.source().id
        cache_file = None
        # A page that its wiki withdraws must not stay on disk.
        if cache_dir and not source.remote:
            file_name = f"text-{hashlib.sha256(source_id.encode()).hexdigest()[:32]}.json"
            cache_file = locate_redactor_folder(cache_dir, self.means.rules) / file_name
        empty_cache = RedactedFileCache(self.means.clean, self.means.rules, cache_file)
        return self._shared_state.file_caches.setdefault(source_id, empty_cache)

    @property
    def loaded_changes(self) -> dict[Hashable, object]:
        """What reviews keep in memory until a source moves to another commit."""
        return self._layout.indexes.changes

    def open_evaluation_setup(self) -> EvaluationSetup:
        """Return the settings and the upstream packages of a new evaluator."""
        from interlock.tools.iac.rendering.basis.setup import DEFAULT_SETUP

        return self.means.setups.open_setup(self.means.clean) if self.means.setups else DEFAULT_SETUP

    def open_result_cache(self, source: KnowledgeSource) -> CacheFolder | None:
        """Return the folder for what is computed from a source's redacted files, if that may be stored."""
        from interlock.index.code.cache_file import CacheFolder
        from interlock.index.store.redactor_folders import locate_redactor_folder

        cache_dir = self._claim_cache()
        if cache_dir is None or source.remote:
            return None
        return CacheFolder(locate_redactor_folder(cache_dir, self.means.rules) / "results")

    def _claim_cache(self) -> Path | None:
        """Mark this redactor as in use, delete the text of unused ones, and return the cache to write to."""
        from interlock.index.store import redactor_folders

        cache_dir = self.means.cache_dir
        if cache_dir is None or self.means.read_only:
            return None
        self._shared_state.redactor_lease = redactor_folders.lease_redactor_folder(
            cache_dir, self.means.rules
        )
        redactor_folders.delete_text_of_unused_redactors(cache_dir)
        return cache_dir

    def release_cache(self) -> None:
        """Let a process with another redactor replace what this one has cached."""
        self._shared_state.redactor_lease = None

    def paths(self, kind: ContentKind) -> Iterator[str]:
        """Return the paths of the files of one kind that are not refused by name, the deployment's first."""
        return iter_page_paths(self._list_visible_sources(), kind)

    @property
    def code(self) -> CodeTracker:
        """The visible sources, opened as infrastructure code to look up definitions, assignments and uses."""
        from interlock.index.code.codebase import CodeFolder
        from interlock.index.code.snapshots import CodeTracker

        view = self._pin_layout()
        cache_dir = self._claim_cache()
        trackers = view._layout.indexes.code
        code_folders = tuple(
            CodeFolder(source.path, source.include, source.exclude, source.commit, source.is_public)
            for source in view._list_visible_sources()
        )
        with self._hold_index_lock():
            if code_folders not in trackers:
                options = self.means
                opened_code = CodeTracker(
                    code_folders, redact=options.clean, rules_id=options.rules, cache_dir=cache_dir
                )
                trackers[code_folders] = opened_code
            return trackers[code_folders]

    def sources(self) -> list[Source]:
        """Return the sources of this view in the form that the index reads, the deployment's own first."""
        return [folder.source() for folder in self._list_visible_sources()]

    def ways(self) -> tuple[IndexOptions, str]:
        """Return the indexing options and, if the embedding model is missing, the reason."""
        from interlock.index.library import IndexOptions

        self._claim_cache()
        options = self.means
        embedder, missing_model_reason = self._embedder
        index_options = IndexOptions(
            options.clean,
            options.rules,
            options.cache_dir,
            embedder,
            options.remotes,
            can_embed=self._build_embedding_filter(self._list_visible_sources()),
            shared_indexes=options.team,
            read_only=options.read_only,
        )
        return index_options, missing_model_reason

    def _build_embedding_filter(self, folders: Sequence[KnowledgeSource]) -> Callable[[Source], bool]:
        """Return a predicate that tests whether a source may be sent to a hosted model.

        The shipped runbooks are not secret, so they may always be sent.
        """
        if not self.means.provider:
            return lambda _: True
        blocked_source_ids = {
            folder.source().id
            for folder in folders
            if folder.path != shipped_folder() and not self.means.embeds(folder.label)
        }
        return lambda source: source.id not in blocked_source_ids

    def _list_visible_sources(self) -> list[KnowledgeSource]:
        return [*self.folders, *self._list_shipped_sources()]

    def _list_shipped_sources(self) -> list[KnowledgeSource]:
        return (
            [KnowledgeSource(shipped_folder(), "runbook", ("*.md",), shared=True, is_public=True)]
            if self._use_shipped_runbooks
            else []
        )

    @property
    def _layout(self) -> SourceLayout:
        return self._pinned_layout or self.layouts.read_current_layout()

    def fetch(self) -> list[str]:
        """Fetch the Git repositories and remote pages again, and return messages about problems and omitted
        content.
        """
        layout = self._refetch_sources()
        self.announce_fetch()
        omission_notes = (note for opened_copy in layout.copies for note in opened_copy.record.omission_notes)
        return [*layout.problems, *omission_notes]

    def announce_fetch(self) -> None:
        """Make the replicas that share the index fetch too, so that their files match it."""
        if team := self.means.team:
            self._shared_state.last_fetch_marker = team.publish_fetch_marker()

    def follow(self) -> None:
        """Fetch the sources again if another replica has fetched them.

        Pages that the other replica found restricted or deleted must not stay readable here.
        """
        team = self.means.team
        if team and (fetch_marker := team.fetched) != self._shared_state.last_fetch_marker:
            self._refetch_sources()
            self._shared_state.last_fetch_marker = fetch_marker

    def _refetch_sources(self) -> SourceLayout:
        for local_copy in self.layouts.copies:
            local_copy.fetch_updates()
        self._shared_state.indexed_stamp = None
        return self.layouts.read_stored_layout()

    def close(self) -> None:
        """Release the open indexes. The next search opens them again."""
        with self._shared_state.lock:
            self.layouts.latest_layout.indexes.close()
        self.release_cache()
        if self.means.team is not None:
            self.means.team.close()

    def _hold_index_lock(self) -> AbstractContextManager[None]:
        """A first build holds the lock for minutes, and the first reads of a question must not wait for it."""
        return hold_lock_within_deadline(self._shared_state.lock, "the index")

    def _refresh_search_index(self, layout: SourceLayout, *, scan_folders: bool | None = None) -> Opened:
        """Return the layout's index. That of an earlier commit stays as it is, for the views that still use it."""
        indexed_library = self._open_search_index(layout)
        latest_layout = self.layouts.read_stored_layout()
        if layout.indexes is latest_layout.indexes:
            if self._shared_state.indexed_stamp != latest_layout.stamp:
                scan_folders = True
            indexed_library.refresh_index(scan_folders=scan_folders)
            self._shared_state.indexed_stamp = latest_layout.stamp
        return indexed_library

    def _open_search_index(self, layout: SourceLayout) -> Opened:
        """Return one index over all sources, regardless of who may see them.

        With a single index, a page's score does not depend on how many other pages a user can see.
        """
        from interlock.index.library import open_library

        self._claim_cache()
        if layout.indexes.search is None:
            options = self.means
            embedder, _ = self._embedder
            folders = [*layout.folders, *self._list_shipped_sources()]
            layout.indexes.search = open_library(
                [folder.source() for folder in folders],
                redact=options.clean,
                rules_id=options.rules,
                cache_dir=options.cache_dir,
                embedder=embedder,
                vector_store_factory=options.remotes,
                can_embed=self._build_embedding_filter(folders),
                shared_indexes=options.team,
                read_only=options.read_only,
            )
            self._shared_state.indexed_stamp = layout.stamp
        return layout.indexes.search

    @property
    def _embedder(self) -> tuple[Embedder | None, str]:
        if self._shared_state.embedder is None:
            self._shared_state.embedder = self.means.embedder()
        return self._shared_state.embedder

    def describe_old_copies(self, sources: Iterable[KnowledgeSource] | None = None) -> list[str]:
        """Return a message for each of `sources`, or of all visible sources, whose copy may be out of date."""
        return self._layout.describe_old_copies(self.folders if sources is None else tuple(sources))

    def _list_search_limits(self) -> list[str]:
        _, missing_model_reason = self._embedder
        return [
            *([f"searched by words alone: {missing_model_reason}"] if missing_model_reason else []),
            *self.unread(),
        ]

    def list_unsearched_sources(self) -> list[str]:
        """Return the messages of `unread` about the sources that could not be opened."""
        if self._visible_sources is not None:  # the messages would reveal source names
            return []
        return [gap.text for gap in self._layout.gaps]

    def unread(self) -> list[str]:
        """Return messages about sources that failed or are old, that the user may not read, or that the policy
        excludes from embedding.
        """
        messages: list[str] = []
        problems = self._layout.problems
        if self._visible_sources is None:
            messages += problems
        elif problems:  # the problem messages would reveal source names
            messages.append("not all of the sources could be read")
        for message in messages:
            report_gap("code", "failed", message)
        messages += self.describe_old_copies()
        if self.means.provider:
            unembedded_labels = [
                folder.label for folder in self.folders if not self.means.embeds(folder.label)
            ]
            messages += [
                f"searched by words alone: the policy keeps {label} from {self.means.provider}"
                for label in unembedded_labels
            ]
        if self.hidden:
            count_phrase = f"{self.hidden} sources were" if self.hidden > 1 else "1 source was"
            messages.append(
                f"{count_phrase} not searched: you may not read them all; an operator can add your group to `readers` under `knowledge`"
            )
        return messages


def _is_shipped_page(folder: str, path: str) -> bool:
    """Return whether a citation is from the shipped runbooks, also of an installation in another place."""
    if folder == str(shipped_folder()):
        return True
    return folder.endswith(_INSTALLED_RUNBOOKS_SUFFIXES) and (shipped_folder() / path).is_file()


def _require_redactor(clean: RedactText | None) -> RedactText:
    if clean is None:
        raise BadInput("knowledge is read through a redactor or not at all")
    return clean


def shipped_folder() -> Path:
    """Return the folder of the runbooks that come with the product."""
    import interlock.runbooks

    return Path(next(iter(interlock.runbooks.__path__)))
