"""Gives a principal access to the connected platforms that it may read.

Platforms are queried in parallel. If one fails, the result names it and still contains the answers of the
others.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from contextlib import AbstractContextManager
from copy import copy
from typing import Self

from pydantic import BaseModel

from interlock.core.cancellation import map_in_threads
from interlock.core.context_variables import set_for_block
from interlock.core.errors import BadInput, InterlockError, NotServed
from interlock.core.evidence.model import QueryLocator
from interlock.core.evidence.provenance import SourceRead, report_source_reads
from interlock.core.extensions.plugins import wrap_plugin_errors
from interlock.core.source_outages import OutageTracker
from interlock.tools.named_sources import NamedSources
from interlock.tools.read_redaction import ReadRedaction
from interlock.tools.sources.platforms.name_matching import NAME_REDACTION, mask_names, match_names
from interlock.tools.sources.platforms.partial_reads import wrap_parsing_errors
from interlock.tools.sources.platforms.platform import Platform, Shape
from interlock.tools.sources.platforms.settings import KINDS, PlatformsSettings
from interlock.tools.sources.platforms.shapes import AliasSeen, Found
from interlock.tools.sources.platforms.unread_notes import UnreadNote

SYSTEM, PLATFORM_SOURCE_PREFIX = "platforms", "platform:"
_MAX_PARALLEL_QUERIES = 8


def build_configured_platforms(section: PlatformsSettings, environment: Mapping[str, str]) -> list[Platform]:
    """Create a client for each platform in the settings. No request is sent yet."""
    return [
        load_platform_class(platform_settings.kind)(name, platform_settings, environment)
        for name, platform_settings in section.sources.items()
    ]


def load_platform_class(kind: str) -> type[Platform]:
    platform_class = KINDS.load_implementation(kind)
    if not (isinstance(platform_class, type) and issubclass(platform_class, Platform)):
        raise BadInput(f"the plug-in {kind!r} is no subclass of interlock.plugin.Platform")
    return platform_class


class Platforms(NamedSources[Platform]):
    """The tool backend that holds the connected platforms.

    `get_alias_observations` returns the observed model aliases of a platform.
    """

    noun = "platform"
    prefix = PLATFORM_SOURCE_PREFIX
    tool = "platform_runs"
    readers_rule = "platform-readers"

    def __init__(
        self,
        platforms: Iterable[Platform],
        get_alias_observations: Callable[[str], Sequence[AliasSeen]] = lambda _: (),
    ) -> None:
        super().__init__({platform.name: platform for platform in platforms})
        self._outages = {
            name: OutageTracker(name, min_failure_seconds=0, retry_seconds=60) for name in self.configured
        }
        self.get_alias_observations = get_alias_observations
        self._redaction: ReadRedaction | None = None

    def apply_redaction(self, redaction: ReadRedaction) -> Self:
        """Return a view that matches and orders names by their redacted form."""
        view = copy(self)
        view._redaction = redaction
        return view

    def hide_values_in_names(self) -> AbstractContextManager[None]:
        """Let `name_matching` see only redacted names during a block."""
        return set_for_block(NAME_REDACTION, self._redaction)

    def match_names(self, query: str, names: Iterable[str]) -> list[str]:
        """Return the names whose visible words match a query."""
        with self.hide_values_in_names():
            return match_names(query, names)

    def sort_names(self, names: Iterable[str]) -> list[str]:
        """Order names by what is visible of them."""
        all_names = list(names)
        with self.hide_values_in_names():
            sort_keys = dict(zip(all_names, mask_names("", all_names), strict=True))
        return sorted(all_names, key=sort_keys.__getitem__)

    def get_readers(self, name: str) -> Collection[str]:
        return self.configured[name].settings.readers

    def find_platforms_providing(self, shape: Shape, source: str = "") -> list[Platform]:
        """Return the readable platforms that provide a kind of data.

        If `source` is given, return only that platform.

        Raises UnknownName if `source` does not exist, PolicyDenied if the principal may not read it, and
        NotServed if it does not provide the data.
        """
        if not source:
            return [platform for platform in self.readable if shape in platform.shapes]
        if shape not in self.require_readable(source).shapes:
            raise NotServed(f"{source} has no {shape}")
        return [self.configured[source]]

    def query_platform[T](self, platform: Platform, read: Callable[[Platform], T]) -> T:
        """Call `read` on a platform and return its result.

        Raises Unreachable without calling `read` if the platform was unreachable a short time ago.
        """
        report_source_reads([SourceRead(PLATFORM_SOURCE_PREFIX + platform.name)])

        def read_platform() -> T:
            if type(platform).__module__.startswith("interlock."):
                with wrap_parsing_errors():
                    return read(platform)
            with wrap_plugin_errors(platform.name):
                return read(platform)

        with self.hide_values_in_names():
            return self._outages[platform.name].read_unless_down(read_platform)

    def query_platforms_in_parallel[T](
        self, platforms: Sequence[Platform], read: Callable[[Platform], Found[T]]
    ) -> Found[T]:
        """Call `read` on each platform and merge the results, with `source` set on each record.

        A platform that fails adds a note to `limits` that begins with `not read`.
        """

        def query_or_report_failure(platform: Platform) -> Found[T]:
            try:
                answer = self.query_platform(platform, read)
            except InterlockError as error:
                return Found((), (UnreadNote.from_error(platform.name, error),))
            return Found(
                tuple(_set_record_source(platform, record) for record in answer.items), answer.limits
            )

        return merge_platform_results(
            map_in_threads(query_or_report_failure, platforms, _MAX_PARALLEL_QUERIES)
        )

    def close(self) -> None:
        """Close the connections."""
        for platform in self.configured.values():
            platform.close()


def merge_platform_results[T](answers: Iterable[Found[T]]) -> Found[T]:
    """Merge several results into one. Duplicate notes in `limits` are removed."""
    all_answers = list(answers)
    limits = dict.fromkeys(limit for answer in all_answers for limit in answer.limits)
    return Found(tuple(record for answer in all_answers for record in answer.items), tuple(limits))


def build_platform_locators(platforms: Iterable[Platform], query: str) -> tuple[QueryLocator, ...]:
    """Return a locator for each queried platform.

    The locators ensure that an answer is shown only to users who may read those platforms.
    """
    return tuple(
        QueryLocator(system=PLATFORM_SOURCE_PREFIX + platform.name, query=query) for platform in platforms
    )


def _set_record_source[T](platform: Platform, record: T) -> T:
    return record.model_copy(update={"source": platform.name}) if isinstance(record, BaseModel) else record
