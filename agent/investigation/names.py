"""Finds the existing cluster objects that a question mentions by name.

It matches whole names, names written as separate words, misspelled names and parts of names. A word counts as
a name only if an object has that name. A common word that is also a name (`search`, `web`, `api`) counts only
where the sentence uses it as a whole name. A common question word never matches a part of a name.
"""

from __future__ import annotations

import difflib
import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from copy import copy
from dataclasses import dataclass
from functools import cached_property
from itertools import product

from pydantic import JsonValue

from interlock.agent.intake.words import (
    COMMON_QUESTION_WORDS,
    FUNCTION_WORDS,
    KIND_WORDS,
    parse_word_set,
)
from interlock.agent.investigation.calls import CompletedCall, QuestionCalls
from interlock.agent.investigation.software import is_image_of_software, is_software_name
from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import LinearRegex
from interlock.tools.analysis.diagnose.inputs.names import infer_cronjob_name, infer_pod_owner_names
from interlock.tools.sources.kubernetes.names import NoNamespace
from interlock.tools.sources.kubernetes.relevance import stem_word
from interlock.tools.tool import ToolCall

LIST_TOOL = "kubernetes_list"
PRIMARY_KINDS = {
    "namespaces": "Namespace",
    "deployments": "Deployment",
    "statefulsets": "StatefulSet",
    "daemonsets": "DaemonSet",
    "cronjobs": "CronJob",
    "services": "Service",
    "nodes": "Node",
    "jobs": "Job",
}
EXTRA_KINDS = {
    "pods": "Pod",
    "configmaps": "ConfigMap",
    "persistentvolumeclaims": "PersistentVolumeClaim",
    "horizontalpodautoscalers": "HorizontalPodAutoscaler",
    "ingresses": "Ingress",
    "networkpolicies": "NetworkPolicy",
    "poddisruptionbudgets": "PodDisruptionBudget",
    "resourcequotas": "ResourceQuota",
    "priorityclasses": "PriorityClass",
    "persistentvolumes": "PersistentVolume",
    "storageclasses": "StorageClass",
    "serviceaccounts": "ServiceAccount",
}
"""Kinds that are read only on demand: when a question mentions one of them, or has a name-like word that
matches no object of the primary kinds.
"""
WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet", "CronJob", "Job", "Pod")
ROLLOUT_KINDS = ("Deployment", "StatefulSet", "DaemonSet")
CONTROLLER_KINDS = (*ROLLOUT_KINDS, "CronJob")
_KIND_RANK = {kind: rank for rank, kind in enumerate((*WORKLOAD_KINDS, "Service", "Namespace", "Node"))}
MAX_LISTED_OBJECTS = 2000
"""The number of names of one kind among which misspelled and partial names are found.

Whole names beyond it are looked up on the server.
"""
_FIRST_PAGE_OBJECTS, _MAX_NAMESPACE_LISTS = 500, 8
_MAX_LOOKED_UP_WORDS, _MAX_EXACT_LOOKUPS = 6, 20
MIN_TYPO_SIMILARITY, MIN_FULL_NAME_SIMILARITY = 0.84, 0.9
"""Minimum similarity at which a word counts as a misspelling of a name.

A word written like a full name needs the higher value.
"""
COMMON_WORD_SCORE = 0.55
"""The score of a common word that is also a name. Any other mention takes priority over it."""
_KINDS_BY_WORD = {
    word: frozenset(kinds.split())
    for words, kinds in (
        ("cronjob cron job", "CronJob Job"),
        ("networkpolicy policy policie netpol", "NetworkPolicy"),
        ("configmap", "ConfigMap"),
        ("ingre ingresse", "Ingress"),
        ("quota", "ResourceQuota"),
        ("pdb disruption", "PodDisruptionBudget"),
        ("prioritycla priorityclasse priority", "PriorityClass"),
        ("storagecla storageclasse", "StorageClass"),
        ("pvc", "PersistentVolumeClaim"),
    )
    for word in words.split()
}
"""Maps a word, without its final `s`, to the Kubernetes kinds that it refers to."""
_KINDS_WITH_IMAGES = {"statefulsets": "StatefulSet", "deployments": "Deployment", "daemonsets": "DaemonSet"}
_NAMESPACE_SCORE = 1.15
"""The score of a word that the sentence uses as a namespace.

It is above the score of a one-word name and below that of a name written as separate words. So `in feature
store` does not match a namespace `feature`.
"""
_SOFTWARE_SCORE = 0.8
"""The score of a software name, such as `postgres`, that is used instead of the name of its workload."""
_WORD_ALIASES = {
    "database": "db",
    "databases": "db",
    "email": "mail",
    "emails": "mail",
    "authentication": "auth",
    "kubernetes": "k8s",
}
_VERB_PARTICLES = frozenset(["in", "out", "up", "off"])
"""Particles that a name joins to the verb before them, so that `log in` matches login-api."""
_ABBREVIATION_LENGTHS = range(3, 6)
_MAX_ORDINAL_DIGITS = 3
Tokens = Sequence[tuple[str, int, int]]
_TOKEN_PATTERN = re.compile(r"[^\W_](?:[\w.-]*[^\W_])?")
_QUOTED_MESSAGE_PATTERN = re.compile(
    r"[\"“`][^\"”`\s]+\s[^\"”`]+[\"”`]|(?<!\w)['‘][^'’\s]+\s[^'’]+['’](?!\w)"
)
"""Matches a quoted message. The words of a quoted message never count as names."""
_OBJECT_NAME_PATTERN = LinearRegex(r"[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?")
_GENERATED_SUFFIX_PATTERN = re.compile(r"-\d{8,}$")
_NAME_LIKE_PATTERN = re.compile(r"(?=.*[a-z])[a-z0-9.]+(?:-[a-z0-9.]+)+|[a-z]{2,}-?\d+")
_EXPLICIT_NAMESPACE_PATTERN = re.compile(
    r"\b(?:in|of|from) (?:the )?(?:"
    r"(?:namespace|ns) [`'\"]?(?:(?P<name>[a-z0-9]+(?:-[a-z0-9]+)+)|(?P<last_word>[a-z][a-z0-9]*)[`'\"]?\s*(?:[?.,!]|$))"
    r"|[`'\"]?(?P<name_before>[a-z0-9]+(?:-[a-z0-9]+)+)[`'\"]? namespace\b)"
)
"""Matches a word that can only be the name of a namespace, as in `in namespace shop?` or `in the pay-eu
namespace`.
"""
_NEVER_NAMES = parse_word_set("what whats s is are there anything something everything broken wrong failing")
"""A question of only these words, such as `what is broken?`, is answered without listing any names."""
_WORDS_BEFORE_NAME = parse_word_set("""
    in of is are does doesnt did didnt the our my about why restart kill delete for on with to can should has from isnt
    wont and bounce roll scale which
""")
_WORDS_AFTER_NAME = parse_word_set(
    "is down up broken slow ok okay failing fails crashing dead stuck not again pods version"
)
_KIND_WORDS_NEXT_TO_NAME = parse_word_set(
    "namespace ns deployment service cronjob job statefulset daemonset pod pods"
)
_WORDS_BEFORE_NAMESPACE = parse_word_set("in inside within namespace ns en dans im")


def _is_system_name(name: str) -> bool:
    return name.startswith("kube-") or name == "default"


def parse_object_ref(text: str) -> ObjectRef | None:
    """Parse `Kind namespace/name`, the string form of an `ObjectRef`.

    Return None if the kind or the name is missing.
    """
    kind, _, qualified_name = text.partition(" ")
    namespace, slash, name = qualified_name.rpartition("/")
    return ObjectRef(kind, namespace if slash else "", name) if kind and name else None


@dataclass(frozen=True)
class NameMention:
    """A span of the question that refers to one of `objects`. The most likely object comes first."""

    objects: tuple[ObjectRef, ...]
    start: int
    end: int
    score: float
    is_namespace: bool = False
    """Whether the grammar shows that the span is a namespace, as in `in data` or `the data namespace`."""

    @property
    def is_exact(self) -> bool:
        """Whether the question contains the whole name."""
        return self.score >= 1


def find_implied_namespace(mentions: Sequence[NameMention]) -> str:
    """Return the namespace of an application that a word names: several names share it, all in one namespace."""
    namespaces = {
        mention.objects[0].namespace
        for mention in mentions
        if len({ref.name for ref in mention.objects}) > 1
        and len({ref.namespace for ref in mention.objects}) == 1
    }
    return namespaces.pop() if len(namespaces) == 1 else ""


def _build_names_call(resource: str, limit: int, **filters: JsonValue) -> ToolCall:
    return ToolCall.from_arguments(LIST_TOOL, kind=resource, limit=limit, names_only=True, **filters)


class NameDirectory:
    """The names of the objects in a cluster. They are read once for each question."""

    def __init__(self, calls: QuestionCalls) -> None:
        self._calls = calls
        self._includes_extra_kinds = False
        self._looked_up_names: set[tuple[str, str]] = set()
        self._looked_up_objects: list[ObjectRef] = []
        self._first_page_resources: frozenset[str] = frozenset()
        self._namespace_lists: frozenset[tuple[str, str]] = frozenset()

    def copy_with_calls(self, calls: QuestionCalls) -> NameDirectory:
        """Return a directory that knows the same names, for another thread."""
        directory = copy(self)
        directory._calls = calls
        directory._looked_up_names = set(self._looked_up_names)
        directory._looked_up_objects = list(self._looked_up_objects)
        return directory

    def find_object_mentions(self, text: str) -> list[NameMention]:
        """Return the mentions of cluster objects in a text, in the order in which they appear."""
        if _NEVER_NAMES.issuperset(_TOKEN_PATTERN.findall(text.lower())):
            return []
        if _mentions_extra_kinds(text) and not self._includes_extra_kinds:
            self._include_extra_kinds()
        self._look_up_unlisted_names(list_possible_names(text))
        mentions = self._match_object_names(text)
        unknown_names = [
            word for word in self._list_unmatched_words(text, mentions) if _NAME_LIKE_PATTERN.fullmatch(word)
        ]
        if unknown_names and not self._includes_extra_kinds:
            self._include_extra_kinds()
            self._look_up_unlisted_names(list_possible_names(text))
            mentions = self._match_object_names(text)
        return mentions

    def find_exact_names(self, text: str) -> list[ObjectRef]:
        """Return the objects whose whole names are words of the text, in its order. A pod stands for its workload."""
        words = list(dict.fromkeys(iter_candidate_object_names(text)))
        self._look_up_unlisted_names(sorted(words, key=lambda word: "-" not in word)[:_MAX_EXACT_LOOKUPS])
        positions = {word: position for position, word in enumerate(words)}
        refs = [ref for ref in self.objects if ref.name in positions]
        return sorted(refs, key=lambda ref: positions[ref.name])

    def narrow_to_subject(self, text: str) -> None:
        """Read only the first page of each kind and the subject's namespaces, if the text has only whole names."""
        if "objects" in self.__dict__ or not list_possible_names(text):
            return
        self._first_page_resources = frozenset(PRIMARY_KINDS) - {"namespaces"}
        mentions = [mention for mention in self.find_object_mentions(text) if mention.is_exact]
        other_words = self._list_unmatched_words(text, mentions)
        if list_possible_names(" ".join(other_words)):
            self.widen_to_cluster()
        refs = [ref for mention in mentions for ref in mention.objects]
        self.include_namespaces({ref.name if ref.kind == "Namespace" else ref.namespace for ref in refs})

    def include_namespaces(self, namespaces: Collection[str]) -> None:
        """Add the names of these namespaces that `narrow_to_subject` left out. Unknown namespaces are skipped."""
        resources = self._collect_narrowed_resources() - {"nodes"}
        known_namespaces = {ref.name for ref in self.objects if ref.kind == "Namespace"}
        lists = frozenset(product(resources, known_namespaces.intersection(namespaces)))
        new_lists = sorted(lists - self._namespace_lists)
        if len(self._namespace_lists) + len(new_lists) > _MAX_NAMESPACE_LISTS:
            self.widen_to_cluster()
            return
        self._namespace_lists |= lists
        for resource, namespace in new_lists:
            listing = self._list_names(resource, namespace=namespace)
            self._looked_up_objects += _parse_name_rows(PRIMARY_KINDS[resource], listing)
            self._clear_cached_names()

    def widen_to_cluster(self) -> None:
        """Undo `narrow_to_subject`."""
        if resources := self._collect_narrowed_resources():
            self._first_page_resources -= resources
            self._clear_cached_names()

    def _collect_narrowed_resources(self) -> set[str]:
        listings = self._list_names_of_all_kinds() if self._first_page_resources else {}
        return {resource for resource in self._first_page_resources if _is_cut(listings[resource])}

    def _include_extra_kinds(self) -> None:
        """Drop the cached names, so that the next lookup also reads `EXTRA_KINDS`."""
        self._includes_extra_kinds = True
        self._clear_cached_names()

    def _clear_cached_names(self) -> None:
        for name in ("objects", "_parts", "_objects_by_rank"):
            self.__dict__.pop(name, None)

    def _look_up_unlisted_names(self, words: Sequence[str]) -> None:
        """Ask the server for the words, for each kind whose list was truncated."""
        listings = self._list_names_of_all_kinds()
        for resource, kind in self._kinds_by_resource.items():
            names = [word for word in words if (resource, word) not in self._looked_up_names]
            if names and _is_cut(listings[resource]):
                self._looked_up_names |= {(resource, name) for name in names}
                self._looked_up_objects += _parse_name_rows(kind, self._list_names(resource, names=[*names]))
                self._clear_cached_names()

    @property
    def _kinds_by_resource(self) -> dict[str, str]:
        return PRIMARY_KINDS | (EXTRA_KINDS if self._includes_extra_kinds else {})

    def _list_names(self, resource: str, **filters: JsonValue) -> CompletedCall:
        return self._calls.run_cached_call(_build_names_call(resource, MAX_LISTED_OBJECTS, **filters))

    def _list_names_of_all_kinds(self) -> dict[str, CompletedCall]:
        resources = self._kinds_by_resource
        limits = dict.fromkeys(self._first_page_resources, _FIRST_PAGE_OBJECTS)
        calls = [
            _build_names_call(resource, limits.get(resource, MAX_LISTED_OBJECTS)) for resource in resources
        ]
        listings = self._calls.run_calls_in_parallel(calls)
        return dict(zip(resources, listings, strict=True))

    def find_missing_namespace(self, text: str) -> CompletedCall | None:
        """Return the failed call that shows that a namespace of the text does not exist, or None.

        Its error suggests similar names. A plain word that misspells a namespace is not reported.
        """
        lowercase_text = _QUOTED_MESSAGE_PATTERN.sub(lambda quote: " " * len(quote.group()), text.lower())
        for match in _EXPLICIT_NAMESPACE_PATTERN.finditer(lowercase_text):
            name = match["name"] or match["last_word"] or match["name_before"]
            if name in COMMON_QUESTION_WORDS | FUNCTION_WORDS or name in KIND_WORDS:
                continue
            mentions = self.find_object_mentions(name)
            is_misspelled = name.isalpha() and any(
                ref.kind == "Namespace" for mention in mentions for ref in mention.objects
            )
            if not is_misspelled and ObjectRef("Namespace", "", name) not in self.objects:
                call = self._calls.call_tool(LIST_TOOL, kind="pods", namespace=name, limit=1, names_only=True)
                if call.error_type is NoNamespace:
                    return call
        return None

    @cached_property
    def objects(self) -> tuple[ObjectRef, ...]:
        """The first `MAX_LISTED_OBJECTS` objects of each kind, and the objects that a question has named.

        The namespaces of those objects are included even if namespaces cannot be listed.
        """
        refs = [
            ref
            for resource, listing in self._list_names_of_all_kinds().items()
            for ref in _parse_name_rows(self._kinds_by_resource[resource], listing)
        ]
        refs += self._looked_up_objects
        # A user may be allowed to see the objects of a namespace but not to list namespaces.
        namespaces = dict.fromkeys(ref.namespace for ref in refs if ref.namespace)
        refs += [ObjectRef("Namespace", "", namespace) for namespace in namespaces]
        return tuple(dict.fromkeys(refs))

    def find_owning_workload(self, ref: ObjectRef) -> ObjectRef:
        """Return the workload that owns a Pod or Job, judged by its generated name.

        Return the object itself if no workload matches.
        """
        if ref.kind not in ("Pod", "Job"):
            return ref
        kinds = CONTROLLER_KINDS if ref.kind == "Job" else (*CONTROLLER_KINDS, "Job")
        controllers = [
            controller
            for controller in self.objects
            if controller.kind in kinds and controller.namespace == ref.namespace
        ]
        matching_controllers = [
            controller for controller in controllers if ref.name.startswith(f"{controller.name}-")
        ]
        return max(matching_controllers, key=lambda controller: len(controller.name), default=ref)

    @cached_property
    def _objects_by_rank(self) -> list[ObjectRef]:
        return sorted(self.objects, key=lambda ref: (_KIND_RANK.get(ref.kind, 99), ref.namespace, ref.name))

    @cached_property
    def _parts(self) -> dict[str, list[ObjectRef]]:
        """Objects indexed by the stem of each part of their names.

        Pods, nodes, ConfigMaps, system names and generated names are left out.
        """
        refs: dict[str, list[ObjectRef]] = defaultdict(list)
        for ref in self._objects_by_rank:
            if (
                ref.kind in ("Pod", "Node", "ConfigMap")
                or _is_system_name(ref.name)
                or _GENERATED_SUFFIX_PATTERN.search(ref.name)
            ):
                continue
            for part in dict.fromkeys(re.split(r"[-.]", ref.name)):
                if len(part) > 1 and not part.isdigit():
                    refs[stem_word(part)].append(ref)
        return refs

    def _list_unmatched_words(self, text: str, mentions: Sequence[NameMention]) -> list[str]:
        spans = [(mention.start, mention.end) for mention in mentions]
        tokens = _TOKEN_PATTERN.finditer(
            _QUOTED_MESSAGE_PATTERN.sub(lambda quote: " " * len(quote.group()), text.lower())
        )
        return [
            token.group()
            for token in tokens
            if not any(start < token.end() and token.start() < end for start, end in spans)
        ]

    def _match_object_names(self, text: str) -> list[NameMention]:
        lowercase_text = _QUOTED_MESSAGE_PATTERN.sub(lambda quote: " " * len(quote.group()), text.lower())
        tokens = [
            (token.group(), token.start(), token.end()) for token in _TOKEN_PATTERN.finditer(lowercase_text)
        ]
        by_name: dict[str, list[ObjectRef]] = defaultdict(list)
        mentioned_kinds = _find_mentioned_kinds(text)
        for ref in (
            sorted(self._objects_by_rank, key=lambda candidate: candidate.kind not in mentioned_kinds)
            if mentioned_kinds
            else self._objects_by_rank
        ):
            by_name[ref.name].append(ref)
        mentions = [
            *_match_namespace_mentions(tokens, by_name),
            *self._match_whole_names(tokens, by_name),
            *self._match_misspelled_names(tokens, by_name),
            *self._match_partial_names(tokens),
        ]
        mentions += self._match_workloads_by_software(tokens, mentions)
        if any(mention.score > COMMON_WORD_SCORE and not mention.is_namespace for mention in mentions):
            mentions = [mention for mention in mentions if mention.score != COMMON_WORD_SCORE]
        if any(mention.is_exact for mention in mentions):
            mentions = [
                mention
                for mention in mentions
                if mention.score >= MIN_FULL_NAME_SIMILARITY
                or _is_literal_name_part(text[mention.start : mention.end], mention)
            ]
        mentions.sort(key=lambda mention: (-mention.score, mention.start))
        non_overlapping: list[NameMention] = []
        for mention in mentions:
            if all(mention.end <= other.start or other.end <= mention.start for other in non_overlapping):
                non_overlapping.append(mention)
        return sorted(
            (self._resolve_statefulset_ordinal(mention, tokens) for mention in non_overlapping),
            key=lambda mention: mention.start,
        )

    def _resolve_statefulset_ordinal(self, mention: NameMention, tokens: Tokens) -> NameMention:
        """Extend the mention of a StatefulSet to one of its pods if a number follows.

        For example, `kafka 2` is the pod kafka-2.
        """
        best_match = mention.objects[0]
        next_token = next((token for token in tokens if token[1] >= mention.end), None)
        if (
            best_match.kind != "StatefulSet"
            or not next_token
            or not next_token[0].isdigit()
            or len(next_token[0]) > _MAX_ORDINAL_DIGITS
        ):
            return mention
        pod = ObjectRef("Pod", best_match.namespace, f"{best_match.name}-{next_token[0]}")
        return NameMention((pod, *mention.objects), mention.start, next_token[2], mention.score)

    def _match_whole_names(
        self, tokens: Tokens, by_name: dict[str, list[ObjectRef]]
    ) -> Iterable[NameMention]:
        """Yield mentions of whole names, including names written apart (`feature store`) or without hyphens
        (`checkoutapi`).
        """
        names_without_hyphens = {name.replace("-", ""): name for name in by_name if "-" in name}
        for size in (4, 3, 2, 1):
            for index, ngram in _iter_token_ngrams(tokens, size):
                joined = "-".join(word for word, _, _ in ngram)
                name = joined if joined in by_name else names_without_hyphens.get(joined.replace("-", ""), "")
                if not name and (size > 1 or "-" in joined) and ngram[-1][0].rpartition("-")[2].isdigit():
                    name = next((other for other in by_name if other.endswith(f"-{joined}")), "")
                if not name:
                    continue
                is_common_word = size == 1 and (joined in COMMON_QUESTION_WORDS or joined in KIND_WORDS)
                if not is_common_word:
                    yield NameMention(tuple(by_name[name]), ngram[0][1], ngram[-1][2], 1 + size * 0.1)
                elif not _is_system_name(name) and _is_word_used_as_name(tokens, index):
                    yield NameMention(tuple(by_name[name]), ngram[0][1], ngram[-1][2], COMMON_WORD_SCORE)

    def _match_misspelled_names(
        self, tokens: Tokens, by_name: dict[str, list[ObjectRef]]
    ) -> Iterable[NameMention]:
        """Yield mentions of names that the text spells almost correctly, judged by string similarity.

        A hyphenated word must match more closely, because it may be the correct name of another object.
        """
        for size in (3, 2, 1):
            for _, ngram in _iter_token_ngrams(tokens, size):
                joined = "-".join(word for word, _, _ in ngram)
                common_word_flags = [
                    word in COMMON_QUESTION_WORDS or word in KIND_WORDS for word, _, _ in ngram
                ]
                if len(joined) < 5 or common_word_flags[0] or common_word_flags[-1]:
                    continue
                cutoff = MIN_FULL_NAME_SIMILARITY if size == 1 and "-" in joined else MIN_TYPO_SIMILARITY
                close_matches = difflib.get_close_matches(joined, by_name, n=1, cutoff=cutoff)
                if (
                    close_matches
                    and close_matches[0][0] == joined[0]
                    and not _is_system_name(close_matches[0])
                    and not joined.startswith(f"{close_matches[0]}-")
                ):
                    yield NameMention(
                        tuple(by_name[close_matches[0]]), ngram[0][1], ngram[-1][2], 0.8 + size * 0.05
                    )

    def _match_partial_names(self, tokens: Tokens) -> Iterable[NameMention]:
        """Yield mentions that match parts of names, such as `ledger` for ledger-api or `dispute ocr` for
        dispute-evidence-ocr.
        """
        question_stems = {stem_word(_WORD_ALIASES.get(word, word)) for word, _, _ in tokens}
        kinds = _find_mentioned_kinds(" ".join(word for word, _, _ in tokens))
        phrasal_verbs = [
            (first_token[0] + second_token[0], first_token[1], second_token[2])
            for _, (first_token, second_token) in _iter_token_ngrams(tokens, 2)
            if second_token[0] in _VERB_PARTICLES
        ]
        matching_verbs = [verb for verb in phrasal_verbs if stem_word(verb[0]) in self._parts]
        for word, start, end in (*matching_verbs, *tokens):
            if len(word) < 3 or word in COMMON_QUESTION_WORDS or word in KIND_WORDS:
                continue
            candidates = self._parts.get(
                stem_word(_WORD_ALIASES.get(word, word)), []
            ) or self._find_objects_by_abbreviation(word)
            if not candidates and len(word) > 4 and "-" not in word:
                candidates = self._find_objects_by_misspelled_part(word)
            # Every cluster has DaemonSets with common words in their names, so a shared stem is not enough to
            # match one.
            candidates = [ref for ref in candidates if ref.kind != "DaemonSet" or _has_name_part(ref, word)]
            if candidates:
                shared_part_counts = {
                    ref: _count_shared_name_parts(ref, question_stems) for ref in candidates
                }
                ranked = sorted(
                    candidates,
                    key=lambda ref: (
                        ref.kind not in kinds,
                        -shared_part_counts[ref],
                        _KIND_RANK.get(ref.kind, 99),
                        len(ref.name),
                    ),
                )
                score = 0.5 + 0.2 / len(candidates) + 0.05 * shared_part_counts[ranked[0]]
                yield NameMention(tuple(ranked), start, end, score)

    def _match_workloads_by_software(
        self, tokens: Tokens, mentions: Sequence[NameMention]
    ) -> list[NameMention]:
        """Match software names, such as `postgres`, to the workloads whose images run that software.

        Words that already match a name are skipped.
        """
        matched_spans = {(mention.start, mention.end) for mention in mentions}
        software_tokens = [
            token for token in tokens if is_software_name(token[0]) and token[1:] not in matched_spans
        ]
        software_mentions = []
        for word, start, end in software_tokens:
            workloads = [
                ObjectRef(kind, row.get_text("namespace"), row.get_text("name"))
                for resource, kind in _KINDS_WITH_IMAGES.items()
                for row in self._calls.call_tool(LIST_TOOL, kind=resource, limit=MAX_LISTED_OBJECTS).rows
                if any(is_image_of_software(word, image) for image in row.get_string_list("images"))
            ]
            if workloads:
                software_mentions.append(NameMention(tuple(workloads), start, end, _SOFTWARE_SCORE))
        return software_mentions

    def _find_objects_by_misspelled_part(self, word: str) -> list[ObjectRef]:
        """Return the objects with a name part that is spelled almost like `word`.

        An example is statement-render for `statemnts`. Whole words are compared as well as stems, because
        stemming depends on the word ending and the typo may be in that ending.
        """
        stem_by_part = {
            part: stem_word(part) for ref in self._objects_by_rank for part in re.split(r"[-.]", ref.name)
        }
        for typed, known_parts in ((stem_word(word), self._parts), (word.rstrip("s"), stem_by_part)):
            close_matches = difflib.get_close_matches(typed, known_parts, n=1, cutoff=MIN_TYPO_SIMILARITY)
            if close_matches and close_matches[0][0] == word[0]:
                return self._parts.get(stem_by_part.get(close_matches[0], close_matches[0]), [])
        return []

    def _find_objects_by_abbreviation(self, word: str) -> list[ObjectRef]:
        """Return the objects with a name part that `word` abbreviates, such as recommendations for `recs`.

        The abbreviation must match exactly one part.
        """
        prefix = word.rstrip("s")
        if len(prefix) not in _ABBREVIATION_LENGTHS:
            return []
        matching_parts = [
            part for part in self._parts if part.startswith(prefix) and len(part) > len(prefix) + 2
        ]
        return self._parts[matching_parts[0]] if len(matching_parts) == 1 else []


def _is_cut(listing: CompletedCall) -> bool:
    return listing.data.get_bool("complete") is False


def _parse_name_rows(kind: str, call: CompletedCall) -> list[ObjectRef]:
    return [ObjectRef(kind, row.get_text("namespace"), row.get_text("name")) for row in call.rows]


def iter_candidate_object_names(text: str) -> Iterator[str]:
    """Yield each word of the text, and the names of the workloads that would own a pod or a Job with that
    name.
    """
    for match in _OBJECT_NAME_PATTERN.finditer(text.lower()):
        yield match[0]
        if "-" in match[0]:
            for owner in (match[0], *infer_pod_owner_names(match[0])):
                yield from filter(None, (infer_cronjob_name(owner), owner))


def list_possible_names(text: str) -> list[str]:
    """Return the words of a text that are most likely to be names, with hyphenated words first."""
    words = [
        word
        for word in dict.fromkeys(_TOKEN_PATTERN.findall(text.lower()))
        if word.isascii()
        and word not in COMMON_QUESTION_WORDS
        and word not in FUNCTION_WORDS
        and word not in KIND_WORDS
    ]
    return sorted(words, key=lambda word: not _NAME_LIKE_PATTERN.fullmatch(word))[:_MAX_LOOKED_UP_WORDS]


def _match_namespace_mentions(tokens: Tokens, by_name: dict[str, list[ObjectRef]]) -> Iterable[NameMention]:
    """Yield namespace mentions by their position in the sentence, so that any word can be the name of a
    namespace.
    """
    words = ["", "", *(word for word, _, _ in tokens), ""]
    for index, (word, start, end) in enumerate(tokens):
        namespace = ObjectRef("Namespace", "", word)
        if namespace not in by_name.get(word, ()):
            continue
        second_previous_word, previous_word, _, next_word = words[index : index + 4]
        contains_next_object = any(
            ref.namespace == word and ref.name != word for ref in by_name.get(next_word, ())
        )
        follows_preposition = previous_word in _WORDS_BEFORE_NAMESPACE or (
            previous_word in ("the", "our")
            and second_previous_word in _WORDS_BEFORE_NAMESPACE
            and not next_word
        )
        if follows_preposition or contains_next_object or next_word in ("namespace", "ns"):
            yield NameMention((namespace,), start, end, _NAMESPACE_SCORE, is_namespace=True)


def _is_literal_name_part(typed_text: str, mention: NameMention) -> bool:
    """Return whether a typed word is itself a part of the mentioned name.

    For example, `shipped` is not a part of log-shipper.
    """
    words = {_WORD_ALIASES.get(word, word) for word in re.split(r"[\s-]+", typed_text.lower())}
    return bool(
        {typed_word.rstrip("s") for typed_word in words}
        & {part.rstrip("s") for part in re.split(r"[-.]", mention.objects[0].name)}
    )


def _has_name_part(ref: ObjectRef, word: str) -> bool:
    """Return whether a part of the object's name equals the word, ignoring a plural `s`."""
    return word.rstrip("s") in {part.rstrip("s") for part in re.split(r"[-.]", ref.name)}


def _find_mentioned_kinds(text: str) -> frozenset[str]:
    """Return the Kubernetes kinds that a question mentions, among those in `_KINDS_BY_WORD`.

    With them, `the tariff network policy` is not taken for a Deployment.
    """
    words = _TOKEN_PATTERN.findall(text.lower().replace("config map", "configmap"))
    return frozenset(kind for word in words for kind in _KINDS_BY_WORD.get(word.rstrip("s"), ()))


def _mentions_extra_kinds(text: str) -> bool:
    return bool(_find_mentioned_kinds(text) & set(EXTRA_KINDS.values()))


def _iter_token_ngrams(tokens: Tokens, size: int) -> Iterable[tuple[int, Tokens]]:
    return ((index, tokens[index : index + size]) for index in range(len(tokens) - size + 1))


def _count_shared_name_parts(ref: ObjectRef, question_stems: set[str]) -> int:
    """Count the parts of the object's name that also appear in the question."""
    return len(question_stems & {stem_word(part) for part in re.split(r"[-.]", ref.name)})


def _is_word_used_as_name(tokens: Tokens, index: int) -> bool:
    """Return whether the sentence uses a common word as a name.

    `search` is a name in `is search down`, but not in `search the logs`.
    """
    word = tokens[index][0]
    previous_word = tokens[index - 1][0] if index else ""
    next_word = tokens[index + 1][0] if index + 1 < len(tokens) else ""
    if {previous_word, next_word} & _KIND_WORDS_NEXT_TO_NAME:
        return True
    if word in KIND_WORDS:
        return False
    return previous_word in _WORDS_BEFORE_NAME or (
        not previous_word and (not next_word or next_word in _WORDS_AFTER_NAME)
    )
