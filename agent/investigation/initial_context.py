"""Builds the facts that a language model receives about a fault: the state and settings of the subject and its
dependencies, what differs from before, and what happened nearby.

Changes and the symptom come first, and no line says what has nothing to do with them. No advice is included, because a model repeats any fix that it is given.

Threat: text from the cluster is mistaken for instructions. Mechanism: all such text is placed between markers
that it cannot forge. It is redacted like any evidence, and has the display id by which it is cited.
"""

from __future__ import annotations

import logging
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from functools import cached_property, partial
from itertools import chain, filterfalse, zip_longest

from pydantic import JsonValue

from interlock.agent.answers.markers import wrap_in_evidence_markers
from interlock.agent.intake.words import extract_content_words, select_topic_words
from interlock.agent.investigation.calls import Fact, QuestionCalls
from interlock.agent.investigation.cloud import CLOUD_TOOL, iter_cloud_facts
from interlock.agent.investigation.comparison import SubjectComparison
from interlock.agent.investigation.diagnosis import CitedProblem, Diagnosis
from interlock.agent.investigation.lineage import iter_lineage_facts
from interlock.agent.investigation.names import CONTROLLER_KINDS, WORKLOAD_KINDS
from interlock.agent.investigation.reader import Reader
from interlock.agent.investigation.scope import (
    MAX_DEPENDENCIES,
    MAX_NAMESPACES,
    Scope,
    find_services_in_setting,
    read_workload_settings,
    resolve_question_scope,
)
from interlock.agent.investigation.search import Passage, contains_word_or_synonym, parse_search_passages
from interlock.agent.investigation.sections import Line, Section, render_sections
from interlock.agent.investigation.settings import describe_settings
from interlock.agent.investigation.suspects import parse_symptom_start_time
from interlock.agent.investigation.telemetry import iter_telemetry_facts
from interlock.core.cancellation import Stopped
from interlock.core.clock import format_time
from interlock.core.clusters.objects import ObjectRef
from interlock.core.formats.image_names import shorten_image_name
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.mappings import group_items
from interlock.core.text.wording import format_count, shorten_with_ellipsis
from interlock.tools.analysis.diagnose.inputs.large_cluster import MIN_DEPLOYMENTS_FOR_SELECTED_HISTORY
from interlock.tools.analysis.diagnose.sentences import (
    describe_problem_cause,
    describe_problem_impact,
    describe_problem_state,
    describe_recovered_problem,
)
from interlock.tools.sources.kubernetes.related_objects import RelatedReport, render_related_object
from interlock.tools.sources.kubernetes.relevance import extract_word_stems

MAX_CONTEXT_BYTES, _FRAME_BYTES = 13_000, 150
"""The size of the whole text. The sections' reservations and titles add up to less."""
MAX_LINE_LENGTH = 700
"""The maximum number of characters in one line. The model can get the full text with a tool call."""
_MAX_PROBLEMS, _MAX_ALERTS, _MAX_CHANGES, _MAX_PASSAGES, _MAX_NOTES, _MAX_NAMES = 8, 8, 14, 6, 20, 120
_MAX_PODS, _MAX_SETTINGS, _MAX_SERVICES, _MAX_MATCHING_LINES = 24, 20, 8, 3
_MAX_ENDED_PROBLEMS = 2
_MAX_WORKLOADS_READ_TOGETHER = 12
_WEEK_MINUTES, _PASSAGES_PER_OWNER, _MAX_INITIAL_SCALINGS = 10_080, 2, 3
_TELEMETRY_TITLE = "Traces, databases, queues and metrics, read just now"
_CLOUD_TITLE = "Cloud resources"
_LINEAGE_TITLE = "Tables, training runs and model aliases"
_log = logging.getLogger(__name__)


def build_initial_context(
    reader: Reader,
    question: str,
    redact: Callable[[str], str],
    *,
    symptom: str = "",
    alert: Mapping[str, JsonValue] | None = None,
    earlier_ended_at: datetime | None = None,
    has_monitoring: bool = False,
    telemetry_tools: Collection[str] = (),
) -> str:
    """Build the text about what `question` names. `symptom` adds words to look for.

    `earlier_ended_at` is the end of the alert's last occurrence. `has_monitoring` is true if alerts can be listed.
    A section that raises an exception is marked as not read. The model can read the same data with its tools.
    """
    try:
        if not alert:
            reader.names.narrow_to_subject(question)
        scope = resolve_question_scope(reader, question, alert)
        if not scope.namespaces:
            reader.names.widen_to_cluster()
    except Stopped:
        raise
    except Exception as error:
        _log.warning("the subject of a question was not resolved: %s", type(error).__name__)
        scope = Scope()
    context = _InitialContextReader(
        reader, f"{question} {symptom}", scope, alert, telemetry_tools, earlier_ended_at=earlier_ended_at
    )
    with reader.calls.read_ahead(context.list_independent_reads(has_monitoring=has_monitoring)):
        sections = _read_sections(context, redact, has_monitoring=has_monitoring)
    # The digests have a budget of their own, so that they take no room from the cluster's facts.
    digest_bytes = sum(
        len(line.text.encode())
        for section in sections
        if section.title in (_TELEMETRY_TITLE, _CLOUD_TITLE, _LINEAGE_TITLE)
        for line in section.lines
    )
    body = render_sections(sections, MAX_CONTEXT_BYTES - _FRAME_BYTES + digest_bytes)
    return wrap_in_evidence_markers(f"Read at {format_time(reader.now)}.", body)


def _read_sections(
    context: _InitialContextReader, redact: Callable[[str], str], *, has_monitoring: bool
) -> list[Section]:
    sections = []
    emitted_keys: set[str] = set()
    for title, list_facts, reserved_bytes in context.list_sections(has_monitoring=has_monitoring):
        try:
            lines = list(_format_redacted_facts(list_facts(), redact, emitted_keys))
        except Stopped:
            raise
        except Exception as error:
            # The exception message may contain unredacted text from the cluster, so only the type is logged.
            _log.warning("the initial context failed with %s in: %s", type(error).__name__, title)
            lines = [Line("not read")]
        sections.append(Section(title, lines, reserved_bytes))
    return sections


def _format_redacted_facts(
    facts: Iterable[Fact], redact: Callable[[str], str], emitted_keys: set[str]
) -> Iterator[Line]:
    for fact in facts:
        # Redact again: a fact may combine several fields of a result, and a secret may be visible only in the
        # combination.
        text = " ".join(redact(fact.text).split())
        if (key := f"{text} {fact.evidence[:1]}") not in emitted_keys:
            emitted_keys.add(key)
            cited_text = f"- {shorten_with_ellipsis(text, MAX_LINE_LENGTH)} [{', '.join(fact.evidence)}]"
            yield Line(cited_text if fact.evidence else text, fact.evidence)


@dataclass(frozen=True)
class _InitialContextReader:
    """Reads the sections of the initial context for one question."""

    reader: Reader
    question: str
    scope: Scope
    alert: Mapping[str, JsonValue] | None
    telemetry_tools: Collection[str]
    earlier_ended_at: datetime | None = None

    @property
    def namespaces(self) -> tuple[str, ...]:
        """The namespaces to read. '' means all namespaces."""
        return self.scope.namespaces or ("",)

    @cached_property
    def is_large_cluster(self) -> bool:
        deployment_count = sum(ref.kind == "Deployment" for ref in self.reader.names.objects)
        return deployment_count >= MIN_DEPLOYMENTS_FOR_SELECTED_HISTORY

    @property
    def is_large_unscoped(self) -> bool:
        """Whether the question names nothing, and the cluster is too large to read all of its history and text."""
        return not self.scope.namespaces and self.is_large_cluster

    @property
    def detail_namespaces(self) -> tuple[str, ...]:
        """The namespaces whose changes and notes are read. In a large cluster, those of the first problems."""
        if not self.is_large_unscoped:
            return self.namespaces
        diagnosis = self.reader.diagnose_alert(self.alert) if self.alert else self.reader.diagnose()
        namespaces = (cited.problem.subject.namespace for cited in diagnosis.ongoing_problems)
        return tuple(dict.fromkeys(filter(None, namespaces)))[:MAX_NAMESPACES]

    @cached_property
    def symptom_words(self) -> list[str]:
        """The telling words of the question, without the names of its subject."""
        names = " ".join([*self.scope.namespaces, *(ref.name for ref in self.scope.workloads)])
        return [
            word for word in select_topic_words(extract_content_words(self.question)) if word not in names
        ]

    @property
    def dependency_workloads(self) -> list[ObjectRef]:
        """The workloads behind the dependencies in other namespaces, at most `MAX_DEPENDENCIES`."""
        workloads = {
            (ref.namespace, ref.name): ref
            for ref in self.reader.names.objects
            if ref.kind in CONTROLLER_KINDS
        }
        keys = [(service.namespace, service.name) for service in self.scope.remote_dependencies]
        return [workloads[key] for key in keys if key in workloads][:MAX_DEPENDENCIES]

    @cached_property
    def comparisons(self) -> list[SubjectComparison]:
        """One comparison for each namespace in scope: of its only named workload, or else of all."""
        stated_onset = JsonView(dict(self.alert or {})).get_time("starts_at") or parse_symptom_start_time(
            self.question, self.reader.now
        )
        comparisons = []
        for namespace in self.scope.namespaces:
            names = [
                ref.name
                for ref in self.scope.workloads
                if ref.namespace == namespace and ref.kind in WORKLOAD_KINDS[:-1]
            ]
            name = names[0] if len(names) == 1 else ""
            comparisons.append(
                SubjectComparison(
                    self.reader,
                    namespace,
                    name,
                    stated_onset and min(stated_onset, self.reader.now),
                    earlier_ended_at=self.earlier_ended_at,
                    list_problem_starts=self._list_alert_problem_starts,
                )
            )
        return comparisons

    def _list_alert_problem_starts(self) -> list[datetime]:
        problems = self.reader.diagnose_alert(self.alert).ongoing_problems if self.alert else ()
        return [cited.problem.since for cited in problems[:1] if cited.problem.since]

    def list_sections(self, *, has_monitoring: bool) -> list[tuple[str, Callable[[], Iterable[Fact]], int]]:
        """Return the title of each section, the function that reads it, and the bytes that it is sure to get."""

        def interleave(
            read_facts: Callable[[SubjectComparison], Iterable[Fact]],
        ) -> Callable[[], Iterable[Fact]]:
            return lambda: filter(None, chain.from_iterable(zip_longest(*map(read_facts, self.comparisons))))

        week_changes = ("Other changes of the last week, newest first", self.list_recent_change_facts, 150)
        return [
            ("What happened nearby, the most relevant first", interleave(SubjectComparison.iter_activity_facts), 1_600),
            *([] if self.scope.namespaces else [week_changes]),
            ("Log lines in which a value changed", interleave(SubjectComparison.iter_changed_value_facts), 500),
            ("What differs from before and between replicas, strongest first. Times are UTC", interleave(SubjectComparison.iter_difference_facts), 2_500),
            ("Settings, events and log lines that hold words of the question", self.iter_matching_facts, 400),
            ("Problems that automatic checks found. They see broken objects and known errors only", self.iter_problem_facts, 1_200),
            ("Problems that they found in other objects", self.iter_other_problem_facts, 400),
            ("Workloads that lack ready pods, are scaled to 0 or are suspended", self.iter_stopped_workload_facts, 400),
            ("Alerts that fire", self.list_firing_alerts if has_monitoring else tuple, 300),
            ("Custom resources, with their owners and references", self.iter_related_object_facts, 600),
            (_LINEAGE_TITLE, lambda: iter_lineage_facts(self.reader, self.scope.workloads, self.iter_setting_facts()), 3_000),
            (_CLOUD_TITLE, self.iter_cloud_facts, 3_000),
            ("Rare log lines", interleave(SubjectComparison.iter_rare_line_facts), 700),
            (_TELEMETRY_TITLE, self.iter_digest_facts, 5_000),
            ("Other log lines", interleave(SubjectComparison.iter_unchanged_facts), 600),
            ("Settings", self.iter_setting_facts, 700),
            ("Who uses what", interleave(SubjectComparison.iter_map_facts), 300),
            ("Services", self.iter_service_facts, 250),
            ("Pods", self.iter_pod_facts, 250),
            *([week_changes] if self.scope.namespaces else []),
            ("Notes that people left on objects", self.iter_object_note_facts, 250),
            ("Workloads by namespace", self.iter_workload_name_facts, 250),
        ]  # fmt: skip

    def list_independent_reads(self, *, has_monitoring: bool) -> list[Callable[[QuestionCalls], object]]:
        """Return a function for each section and each kind of digest, which makes its tool calls."""

        def read_section(position: int, calls: QuestionCalls) -> list[Fact]:
            context = replace(self, reader=self.reader.copy_with_calls(calls))
            _, list_facts, _ = context.list_sections(has_monitoring=has_monitoring)[position]
            return list(list_facts())

        def read_digest(tool: str, calls: QuestionCalls) -> list[Fact]:
            context = replace(self, reader=self.reader.copy_with_calls(calls), telemetry_tools=[tool])
            return list(context.iter_digest_facts())

        section_count = len(self.list_sections(has_monitoring=has_monitoring))
        return [
            *(partial(read_section, position) for position in range(section_count)),
            *(partial(read_digest, tool) for tool in self.telemetry_tools),
        ]

    def iter_cloud_facts(self) -> Iterator[Fact]:
        if CLOUD_TOOL in self.telemetry_tools:
            dependency_maps = [comparison.dependencies for comparison in self.comparisons]
            yield from iter_cloud_facts(self.reader, self.question, self.alert, dependency_maps)

    def iter_digest_facts(self) -> Iterator[Fact]:
        return iter_telemetry_facts(
            self.reader,
            self.question,
            self.telemetry_tools,
            namespaces=self.scope.namespaces,
            workloads=self.scope.workloads,
            dependencies=(*self.scope.local_dependencies, *self.scope.remote_dependencies),
        )

    def iter_related_object_facts(self) -> Iterator[Fact]:
        """Yield the objects around the named workloads or the namespaces, if a custom resource is among them."""
        workloads = [ref for ref in self.scope.workloads if ref.kind in WORKLOAD_KINDS][:MAX_NAMESPACES]
        calls = [
            self.reader.calls.call_tool(
                "kubernetes_related", kind=ref.kind.lower(), name=ref.name, namespace=ref.namespace
            )
            for ref in workloads
        ]
        if not any(call.parse_data(RelatedReport).has_custom_resources for call in calls):
            calls = [
                self.reader.calls.call_tool("kubernetes_related", namespace=namespace)
                for namespace in self.detail_namespaces
            ]
        for call in calls:
            if call.parse_data(RelatedReport).has_custom_resources:
                yield from (
                    call.build_fact(render_related_object(entry))
                    for entry in call.parse_data(RelatedReport).objects
                )

    @property
    def diagnoses(self) -> list[Diagnosis]:
        if self.alert:
            return [self.reader.diagnose_alert(self.alert)]
        return [self.reader.diagnose(namespace=namespace) for namespace in self.namespaces]

    def iter_problem_facts(self) -> Iterator[Fact]:
        """Yield the subject's present problems, then the details of the first, then what has ended."""
        diagnoses = self.diagnoses
        for diagnosis in diagnoses:
            yield from self._describe_present_problems(diagnosis)
        for diagnosis in diagnoses:
            if first_problem := next(filter(self._is_problem_in_scope, diagnosis.ongoing_problems), None):
                summary = first_problem.problem.summary
                yield from (fact for fact in first_problem.facts if not fact.text.endswith(summary))
        for diagnosis in diagnoses:
            if not diagnosis.ongoing_problems:
                yield from _describe_calm_diagnosis(diagnosis)
            if diagnosis.coverage and not self.comparisons:
                yield diagnosis.coverage
        if self.is_large_unscoped and not self.alert:
            yield Fact(
                "the cluster is large: its text was not searched, and changes were read only beside the first problems",
                (),
            )

    def _describe_present_problems(self, diagnosis: Diagnosis) -> Iterator[Fact]:
        problems = list(filter(self._is_problem_in_scope, diagnosis.ongoing_problems))
        if diagnosis.caveat:
            yield diagnosis.caveat
        for cited_problem in problems:
            yield from self._describe_problem(cited_problem, diagnosis)
        if diagnosis.ongoing_problems and not problems:
            yield Fact("none names the subject or a Service in its settings", ())
        if len(diagnosis.ongoing_problems) >= _MAX_PROBLEMS and diagnosis.limits:  # they count the rest
            yield Fact(shorten_with_ellipsis("; ".join(diagnosis.limits), MAX_LINE_LENGTH), ())

    def iter_other_problem_facts(self) -> Iterator[Fact]:
        for diagnosis in self.diagnoses:
            for cited_problem in filterfalse(self._is_problem_in_scope, diagnosis.ongoing_problems):
                sentences = (fact.text for fact in self._describe_problem(cited_problem, diagnosis))
                yield Fact(" ".join(sentences), (diagnosis.display_id,))

    def _describe_problem(self, cited_problem: CitedProblem, diagnosis: Diagnosis) -> Iterator[Fact]:
        problem = cited_problem.problem
        is_cause_linked = problem.cause is None or problem.cause.certainty != "coincident"
        cause = describe_problem_cause(problem) if is_cause_linked else ""
        sentences = (
            describe_problem_state(problem, self.reader.now),
            cause,
            describe_problem_impact(problem),
        )
        return (Fact(sentence, (diagnosis.display_id,)) for sentence in sentences if sentence)

    def iter_stopped_workload_facts(self) -> Iterator[Fact]:
        """Yield them for the subject's namespaces and those of its dependencies, whatever the checks say."""
        remote_namespaces = dict.fromkeys(service.namespace for service in self.scope.remote_dependencies)
        for namespace in (*self.detail_namespaces, *list(remote_namespaces)[:MAX_NAMESPACES]):
            for kind in ("Deployment", "StatefulSet", "CronJob"):
                call = self.reader.list_objects(f"{kind.lower()}s", namespace)
                for row in call.rows:
                    ready, _, desired = row.get_text("ready").partition("/")
                    ref = ObjectRef(kind, row.get_text("namespace"), row.get_text("name"))
                    if row.get_bool("suspend"):
                        yield call.build_fact(f"{ref} is suspended")
                    elif desired == "0":
                        yield call.build_fact(f"{ref} is scaled to 0")
                    elif desired and int(ready) < int(desired):
                        yield call.build_fact(f"{ref} has {ready}/{desired} pods ready")

    def iter_service_facts(self) -> Iterator[Fact]:
        for namespace in self.scope.namespaces:
            call = self.reader.list_objects("services", namespace)
            refs = [ObjectRef("Service", namespace, row.get_text("name")) for row in call.rows]
            pairs = sorted(
                zip(refs, call.rows, strict=True), key=lambda pair: not self.scope.includes_object(pair[0])
            )
            for ref, row in pairs[:_MAX_SERVICES]:
                selector = ",".join(row.get_string_list("selector")) or "no pods"
                yield call.build_fact(
                    f"{ref} selects {selector}, ports {','.join(row.get_string_list('ports'))}"
                )

    def _is_problem_in_scope(self, cited_problem: CitedProblem) -> bool:
        problem = cited_problem.problem
        involved_refs = (problem.subject, *problem.affects, *problem.may_affect, *problem.related)
        return bool(self.alert) or any(map(self.scope.includes_object, involved_refs))

    def list_firing_alerts(self) -> list[Fact]:
        """Another namespace's alert would hide the answer from those who may not read that namespace."""
        namespaces: list[str] = []
        if self.scope.namespaces and self.reader.calls.has_namespace_rules:
            dependency_namespaces = (service.namespace for service in self.scope.remote_dependencies)
            namespaces = sorted({*self.scope.namespaces, *dependency_namespaces})
        call = self.reader.calls.call_tool("monitors_list", namespaces=[*namespaces] or None)
        if call.evidence is None:
            return [Fact(f"not read: {call.refusal or call.error}", ())]
        firing_rows = (
            row for row in call.rows if row.get_text("state").lower() in ("alert", "warn", "firing")
        )
        gaps = [Fact(f"not read: namespaces other than {', '.join(namespaces)}", ())] if namespaces else []
        return gaps + [call.build_row_fact(row) for row in firing_rows][:_MAX_ALERTS]

    def iter_pod_facts(self) -> Iterator[Fact]:
        for namespace in self.scope.namespaces:
            call = self.reader.list_objects("pods", namespace)
            workload_names = [name for _, name in self._select_workloads_to_read(namespace)]
            rows = [row for row in call.rows if row.get_text("name").startswith(tuple(workload_names))]
            yield from map(call.build_fact, _describe_pods(namespace, rows[:_MAX_PODS]))
            if omitted_count := len(call.rows) - len(rows[:_MAX_PODS]):
                yield Fact(f"{format_count(omitted_count, 'more pod')} of {namespace} not shown here", ())
        for workload in self.dependency_workloads:
            pods = self.reader.list_pods(self.reader.get_object(workload))
            yield from [pods.build_row_fact(row) for row in pods.rows if not _is_calm_pod(row)][:2]

    def _select_workloads_to_read(self, namespace: str) -> list[tuple[str, str]]:
        """Return the namespace and name of each workload to read, at most `MAX_DEPENDENCIES`.

        The name '' means the whole namespace. That is used if the namespace is small, or if the question's
        scope selects none of its workloads.
        """
        workloads = [
            ref
            for ref in self.reader.names.objects
            if ref.kind in CONTROLLER_KINDS and ref.namespace == namespace
        ]
        workloads_in_scope = [(namespace, ref.name) for ref in workloads if self.scope.includes_object(ref)]
        if (
            len(workloads) <= _MAX_WORKLOADS_READ_TOGETHER
            or not self.scope.workloads
            or not workloads_in_scope
        ):
            return [(namespace, "")]
        return workloads_in_scope[:MAX_DEPENDENCIES]

    def iter_setting_facts(self) -> Iterator[Fact]:
        settings = [
            setting
            for namespace in self.scope.namespaces
            for workload_names in [{name for _, name in self._select_workloads_to_read(namespace)}]
            for setting in read_workload_settings(self.reader, namespace)
            if workload_names & {"", setting.owner.name}
        ]
        settings_by_object = group_items(settings, lambda setting: setting.holder)
        ranks = self._rank_names_by_relevance()
        holders = sorted(
            settings_by_object, key=lambda ref: ranks.get(settings_by_object[ref][0].owner.name, len(ranks))
        )
        services = {ref for ref in self.reader.names.objects if ref.kind == "Service"}

        def is_wanted(line: Passage) -> bool:
            names_service = any(find_services_in_setting(line, services))
            return names_service or any(
                contains_word_or_synonym(word, line.stems) for word in self.symptom_words
            )

        for holder in holders[:_MAX_SETTINGS]:
            passages = settings_by_object[holder]
            yield Fact(f"{holder}: {describe_settings(passages, is_wanted)}", passages[0].fact.evidence)
        if len(settings_by_object) > _MAX_SETTINGS:
            yield Fact(
                f"the settings of {len(settings_by_object) - _MAX_SETTINGS} more objects are not shown here",
                (),
            )

    def _rank_names_by_relevance(self) -> dict[str, int]:
        """Number the workloads: those that changed at the onset, the named ones, then those with differences."""
        changed_names = (
            name for comparison in self.comparisons for name in comparison.list_changed_workload_names()
        )
        differing_names = (
            observation.workload.name
            for comparison in self.comparisons
            for observation in comparison.list_observations("differences", "replicas")
        )
        names = dict.fromkeys([*changed_names, *(ref.name for ref in self.scope.workloads), *differing_names])
        return {name: rank for rank, name in enumerate(names)}

    def list_recent_change_facts(self) -> list[Fact]:
        changes = [
            cited_change
            for namespace in self.detail_namespaces
            for cited_change in self.reader.list_recent_changes(namespace, _WEEK_MINUTES)
        ]
        for namespace in dict.fromkeys(workload.namespace for workload in self.dependency_workloads):
            remote_changes = self.reader.list_recent_changes(namespace, _WEEK_MINUTES)
            changes += [
                cited_change
                for cited_change in remote_changes
                if self.scope.includes_object(cited_change.change.subject)
            ]
        changes = [
            cited_change
            for cited_change in changes
            if not cited_change.change.automatic and cited_change.change.kind != "creation"
        ]
        # An installation scales every workload once, and those scalings have no known actor.
        anonymous_scalings = [
            cited_change
            for cited_change in changes
            if cited_change.change.kind == "scaling" and not cited_change.change.actor
        ]
        routine_scalings = [
            cited_change
            for rank, cited_change in enumerate(anonymous_scalings)
            if rank >= _MAX_INITIAL_SCALINGS or any(field.old == "0" for field in cited_change.change.fields)
        ]
        shown_changes = {
            (activity.subject.name, activity.at)
            for comparison in self.comparisons
            for activity in comparison.activities
        }
        changes = [
            cited for cited in changes if (cited.change.subject.name, cited.change.at) not in shown_changes
        ]
        facts = [
            fact
            for cited_change in changes
            if cited_change not in routine_scalings
            for fact in cited_change.facts
        ]
        omitted_count = len(routine_scalings) + max(len(facts) - _MAX_CHANGES, 0)
        return [
            *facts[:_MAX_CHANGES],
            *([Fact(f"{omitted_count} more are not shown here", ())] if omitted_count and facts else []),
        ]

    def iter_matching_facts(self) -> Iterator[Fact]:
        """Yield what holds the symptom's words: of a subject's other log lines, or else of the whole cluster."""
        words = self.symptom_words
        if self.is_large_unscoped or not words:
            return
        if not self.scope.namespaces:
            yield from self._iter_matching_passages(words)
            return
        match_counts = Counter[Fact]()
        for comparison in self.comparisons:
            for observation in comparison.list_observations("rare", "unchanged"):
                stems = frozenset(extract_word_stems(observation.text))
                count = sum(contains_word_or_synonym(word, stems) for word in words)
                if count >= min(len(words), 2):
                    match_counts[comparison.comparison.build_fact(observation.text)] = count
        yield from (fact for fact, _ in match_counts.most_common(_MAX_MATCHING_LINES))

    def _iter_matching_passages(self, words: Sequence[str]) -> Iterator[Fact]:
        counts_by_owner = Counter[ObjectRef]()
        for passage in self.reader.search_passages(words):
            counts_by_owner[passage.owner] += 1
            # Limit the passages per owner, because the request lines of a web server are all alike.
            if counts_by_owner[passage.owner] <= _PASSAGES_PER_OWNER:
                yield passage.fact
            if sum(min(count, _PASSAGES_PER_OWNER) for count in counts_by_owner.values()) >= _MAX_PASSAGES:
                return

    def iter_object_note_facts(self) -> Iterator[Fact]:
        for namespace in self.detail_namespaces:
            call = self.reader.calls.call_tool(
                "kubernetes_search", words=[], notes=True, namespace=namespace, limit=_MAX_NOTES
            )
            yield from (passage.fact for passage in parse_search_passages(call))

    def iter_workload_name_facts(self) -> Iterator[Fact]:
        """Yield the names of the workloads in scope. Reading others would narrow who may see the answer."""
        all_workloads = [ref for ref in self.reader.names.objects if ref.kind in CONTROLLER_KINDS]
        workloads = [
            ref for ref in all_workloads if ref.namespace in (self.scope.namespaces or (ref.namespace,))
        ]
        # Avoid the format `NAMESPACE: NAME`. The redactor would treat a workload in the namespace `auth` as a
        # secret.
        names_by_namespace: dict[str, list[str]] = defaultdict(list)
        for ref in workloads[:_MAX_NAMES]:
            names_by_namespace[ref.namespace].append(ref.name)
        yield from (
            Fact(f"namespace {namespace} has {', '.join(dict.fromkeys(workload_names))}", ())
            for namespace, workload_names in names_by_namespace.items()
        )
        if len(workloads) > _MAX_NAMES:
            yield Fact(f"{len(workloads) - _MAX_NAMES} more are not named here", ())


def _describe_calm_diagnosis(diagnosis: Diagnosis) -> Iterator[Fact]:
    """Describe a diagnosis without a present problem. A check words its facts as if the problem went on."""
    yield Fact("no check found one that goes on" if diagnosis.state else "not read", ())
    for cited_problem in diagnosis.recovered[:_MAX_ENDED_PROBLEMS]:
        yield Fact(describe_recovered_problem(cited_problem.problem), (diagnosis.display_id,))
        yield from (Fact(f"at that time, {fact.text}", fact.evidence) for fact in cited_problem.facts[:1])
    if omitted_count := len(diagnosis.recovered[_MAX_ENDED_PROBLEMS:]):
        count = format_count(omitted_count, "more ended problem")
        yield Fact(f"{count} not shown here; {diagnosis.display_id} has all", ())
    if not diagnosis.recovered:
        yield from diagnosis.claims.get("context", ())[:3]


def _is_calm_pod(row: JsonView) -> bool:
    ready, _, total = row.get_text("ready").partition("/")
    return ready == total and row.get_text("restarts") == "0"


def _describe_pods(namespace: str, rows: Sequence[JsonView]) -> list[str]:
    """Describe pods that are alike in one line. Those that are not ready or have restarted come first."""
    rows_by_state: dict[tuple[bool, str, str], list[JsonView]] = defaultdict(list)
    for row in rows:
        images = ", ".join(map(shorten_image_name, row.get_string_list("images")))
        state = (
            f"{row.get_text('ready')} {row.get_text('status')}, {row.get_text('restarts')} restarts, {images}"
        )
        state += f", age {row.get_text('age')}"
        is_calm = _is_calm_pod(row)
        rows_by_state[is_calm, row.get_text("name").rpartition("-")[0], state].append(row)
    return [
        f"{namespace}/{', '.join(row.get_text('name') for row in similar_rows)}: {state}, "
        + ", ".join(dict.fromkeys(row.get_text("node") for row in similar_rows))
        for (_, _, state), similar_rows in sorted(rows_by_state.items(), key=lambda entry: entry[0][0])
    ]
