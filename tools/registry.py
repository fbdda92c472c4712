"""Finds tools and runs them. Every tool call goes through this module.

A call logs its intent, checks the policy, reads, redacts, truncates, stores the evidence and logs its
outcome.

Threat: a tool result reaches a user without redaction, size limit, audit entry or policy check.

Mechanism: tools return plain data, and only this module turns the data into Evidence. If the audit log cannot
be written, reads continue and the evidence says so.
"""

from __future__ import annotations

import errno
import hashlib
import pkgutil
from collections.abc import Callable, Iterable, Mapping
from copy import copy, deepcopy
from dataclasses import dataclass, field, replace
from functools import cache, lru_cache
from importlib import import_module
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast

from pydantic import BaseModel, JsonValue, ValidationError

from interlock.core.authorization import EVERY_NAMESPACE
from interlock.core.call_order import apply_in_call_order, get_current_branch
from interlock.core.clock import Clock
from interlock.core.clusters.access_denials import AccessDenials, wrap_reader_to_record_denials
from interlock.core.clusters.directory import build_unknown_cluster_error
from interlock.core.clusters.read_tracking import ObjectNames, track_cluster_reads
from interlock.core.clusters.reader import ClusterReads
from interlock.core.clusters.time_limits import OutOfTime, ReadTimeLimits, use_read_time_limits
from interlock.core.errors import (
    BadInput,
    Forbidden,
    InterlockError,
    NotServed,
    PolicyDenied,
    StoreFailed,
    UnknownName,
    Unreachable,
)
from interlock.core.evidence.gaps import GapLog, capture_gaps
from interlock.core.evidence.good_news import GoodNews, conclude_good_news
from interlock.core.evidence.model import Evidence, Locator, QueryLocator, generate_evidence_id
from interlock.core.evidence.provenance import (
    CLUSTER_PREFIX,
    CallRecord,
    Provenance,
    ReadLog,
    SourceRead,
    capture_reads,
    select_text_arguments,
)
from interlock.core.formats.json_view import JsonView, iter_json_strings, parse_json_or_none
from interlock.core.identity import Principal
from interlock.core.policy import AuthzDecision, AuthzRequest, Policy, authorize, check, refusal
from interlock.core.strict_model import drop_null_options
from interlock.core.text.truncation import truncate_middle_lines
from interlock.core.text.untrusted import Untrusted
from interlock.core.text.wording import truncate_words_with_ellipsis
from interlock.tools.absence import build_absence_result
from interlock.tools.argument_uses import ArgumentUse
from interlock.tools.call_trace import CallTrace
from interlock.tools.read_redaction import ReadRedaction, RedactingBackend
from interlock.tools.summaries import load_tool_summaries
from interlock.tools.tool import Args, RestrictedBackend, Result, Tool, WorkspaceResolver

if TYPE_CHECKING:  # listing the tools does not need the database
    from interlock.core.audit import AuditLog
    from interlock.core.clusters.known_pod_secrets import KnownPodSecrets, SharedPodSecrets
    from interlock.core.redaction import Redactor
    from interlock.core.store.evidence import EvidenceStore
    from interlock.tools.hidden_values import HiddenValues

_PACKAGES_WITHOUT_TOOLS = ("mcp", "connectors", "edits", "rendering")
"""Packages that are not searched for tools.

The tools of `mcp` and `connectors` exist only once configured, `edits` serves the approvals, and
`rendering` serves other tools.
"""
_CLUSTER_SCOPED_SYSTEMS = ("kubernetes", "diagnose")
_MAX_OPENING_GAP_CHARS = 240
NOT_AUDITED_NOTICE = "not in the audit log: our own database could not be written"


@cache
def load_all_tools() -> dict[str, Tool[Any]]:
    """Import all built-in tools, and return them by name. To list them, use `load_tool_summaries`."""
    return {name: import_module(module).TOOL for name, module in sorted(find_tool_modules().items())}


def find_tool_modules() -> dict[str, str]:
    """Return the name of each tool's module, by tool name.

    A tool is defined by a module with a `TOOL`, directly inside a group of `tools` or inside one of its
    packages. Deeper modules are loaded only where they are used.
    """
    return {
        tool.name: module
        for module in _list_candidate_tool_modules()
        if isinstance(tool := getattr(import_module(module), "TOOL", None), Tool)
    }


def find_tool(name: str) -> Tool[Any]:
    """Import and return the built-in tool with this name.

    Raises UnknownName with the closest names if there is no such tool.
    """
    summaries = load_tool_summaries()
    if name not in summaries:
        raise UnknownName("tool", name, summaries)
    tool: Tool[Any] = import_module(summaries[name].module).TOOL
    return tool


@cache
def _list_candidate_tool_modules() -> tuple[str, ...]:
    """List the modules that can define a tool, without importing them."""
    groups = _list_children("interlock.tools", is_package=True)
    packages = [package for group in groups for package in _list_children(group, is_package=True)]
    return tuple(
        module
        for package in (*groups, *packages)
        if package.rpartition(".")[2] not in _PACKAGES_WITHOUT_TOOLS
        for module in _list_children(package, is_package=False)
    )


def _list_children(package: str, *, is_package: bool) -> list[str]:
    folder = Path(__file__).parent.joinpath(*package.split(".")[2:])
    children = pkgutil.iter_modules([str(folder)], f"{package}.")
    return [child.name for child in children if child.ispkg == is_package]


@lru_cache(maxsize=1_000)
def _get_cached_args_schema(args_model: type[Args]) -> dict[str, Any]:
    # Cached because building a schema takes a millisecond per tool, and each question binds all tools.
    return args_model.model_json_schema()


def build_tool_schema(tool: Tool[Any]) -> dict[str, Any]:
    """Build the JSON schema of a tool's arguments."""
    args_model: type[Args] = tool.args
    return deepcopy(_get_cached_args_schema(args_model))


@dataclass(frozen=True)
class ToolDependencies:
    """The dependencies of tool calls. The composition root builds them once per question.

    `clusters` are the clusters as the question's principal sees them. Looking one up can open a connection,
    or raise an error that names the cluster. `extra_tools` are the tools outside the registry: those of other
    MCP servers, of connectors, and of this question only.
    """

    policy: Policy
    redactor: Redactor
    clock: Clock
    clusters: Mapping[str, ClusterReads]
    default_cluster: str
    backends: tuple[object, ...]
    evidence: EvidenceStore
    audit: AuditLog
    on_evidence: Callable[[Evidence], None] = lambda _: None
    extra_tools: Mapping[str, Tool[Any]] = field(default_factory=dict)
    check_settings: Callable[[Tool[Any], Args], tuple[str, ...]] = lambda _tool, _args: ()
    """Raises if a call needs a setting that is not trusted, or else returns the limits of the call."""
    hidden_values: HiddenValues | None = None
    open_deferred_backends: Callable[[type], Iterable[object]] = lambda _: ()
    """Returns further backends that may have this type, and the same objects each time."""
    can_search_unredacted: Callable[[str], bool] = lambda _source_label: False
    """Whether the principal has that right for a store; see `core.policy.unredacted_search`."""
    can_search_words: bool = False
    known_pod_secrets: KnownPodSecrets | None = None
    """What the principal's earlier questions have learned."""


class ToolRunner:
    """Runs tools for one principal and one question. Several threads may call tools at once.

    `unreachable_clusters` maps each cluster that did not answer to the reason. This limits the answer, but
    does not fail calls to other clusters. `object_names` has the names of the objects that the calls have
    read. `failed_calls` are the calls that ended in an error other than a refusal or an unreachable cluster.
    Such an error can quote what a source returned. `time_limits` applies to all cluster reads of the calls.
    """

    def __init__(self, dependencies: ToolDependencies, principal: Principal, conversation: str) -> None:
        from interlock.tools.hidden_values import HiddenValues

        self._dependencies = dependencies
        self.hidden_values = dependencies.hidden_values or HiddenValues(dependencies.redactor)
        self._principal = principal
        self._conversation = conversation
        self.clock = dependencies.clock
        self.unreachable_clusters: dict[str, str] = {}
        self.time_limits = ReadTimeLimits()
        self.object_names = ObjectNames()
        self.failed_calls: list[CallRecord] = []
        self._backend_views: dict[int, Any] = {}

    @property
    def principal(self) -> Principal:
        """The principal for whom the tools run."""
        return self._principal

    @property
    def cluster_names(self) -> tuple[str, ...]:
        """The names of the clusters that a call can use."""
        return tuple(self._dependencies.clusters)

    def resolve_cluster_name(self, cluster: str) -> str:
        """Return the given cluster name, or the default name if none is given.

        Return '' if no name is given and no cluster is configured. Raises UnknownName if there is no such
        cluster, with the closest names and all configured names.
        """
        cluster_name = cluster or self._dependencies.default_cluster
        if cluster_name not in self._dependencies.clusters and (cluster or self._dependencies.clusters):
            raise build_unknown_cluster_error(cluster_name, self.cluster_names)
        return cluster_name

    def get_cluster_reader(self, name: str = "") -> ClusterReads:
        """Return the reader for the named cluster, or for the default cluster. It does not redact.

        Raises UnknownName if there is no such cluster, and BadInput if none is configured.
        """
        if not self._dependencies.clusters:
            raise BadInput("no cluster is configured", hint="name one in interlock.yaml, or use --replay DIR")
        return self._dependencies.clusters[self.resolve_cluster_name(name)]

    def copy_for_cluster(self, cluster: str) -> ToolRunner:
        """Return a runner with another default cluster. Both share what they learn, and their time limits."""
        runner = copy(self)
        runner._dependencies = replace(self._dependencies, default_cluster=self.resolve_cluster_name(cluster))
        return runner

    def add_backend(self, backend: object) -> None:
        """Add a backend that belongs to this question."""
        self._dependencies = replace(self._dependencies, backends=(*self._dependencies.backends, backend))

    def get_backend[T](self, backend_type: type[T]) -> T | None:
        """Return the configured backend of this type as the principal may see it, or None.

        All calls of a question share one view.
        """
        candidates = (*self._dependencies.open_deferred_backends(backend_type), *self._dependencies.backends)
        backend = next((candidate for candidate in candidates if isinstance(candidate, backend_type)), None)
        if isinstance(backend, RestrictedBackend) and id(backend) not in self._backend_views:
            self._backend_views.setdefault(
                id(backend), backend.seen_by(self._dependencies.policy, self._principal)
            )
        view: T | None = self._backend_views.get(id(backend), backend)
        return view

    def redact_value(self, value: JsonValue) -> JsonValue:
        """Return the value with its secrets redacted."""
        return self.hidden_values.conceal_value(self._dependencies.redactor.clean_value(value)[0])

    def call_tool(
        self,
        name: str,
        args: Mapping[str, JsonValue],
        *,
        accepts_absence: bool = False,
        needs_totals: bool = True,
    ) -> Evidence:
        """Call a tool and return its result as evidence.

        With `accepts_absence`, a cluster's answer that an object or a kind does not exist is evidence too.

        Raises UnknownName or BadInput if the name or an argument is wrong, and PolicyDenied if the policy
        refuses the call. An InterlockError from the tool's backend is passed on.
        """
        tool = self._dependencies.extra_tools.get(name) or find_tool(name)
        return self.call_given_tool(tool, args, accepts_absence=accepts_absence, needs_totals=needs_totals)

    def call_given_tool(
        self,
        tool: Tool[Any],
        args: Mapping[str, JsonValue],
        *,
        accepts_absence: bool = False,
        needs_totals: bool = True,
    ) -> Evidence:
        """Do the same as `call_tool`, for a tool that need not be in the registry."""
        validated_args = validate_tool_arguments(tool.name, tool.args, args)
        settings_limits = self._check_settings(tool, validated_args)
        cluster = self._resolve_cluster_argument(validated_args)
        workspace = self._resolve_workspace_argument(validated_args)
        redacted_args = self._redact_arguments(validated_args, cluster) | (
            {"workspace": workspace} if workspace else {}
        )
        request = _build_authorization_request(tool, validated_args, cluster, workspace)
        if tool.spans_clusters:
            request = self._select_allowed_cluster_request(request)
        decision = authorize(self._dependencies.policy, self._principal, request)
        is_audited = self.write_audit_event(
            "tool.intent", tool, {"args": redacted_args, "policy": decision.version}
        )
        argument_uses = self._map_argument_uses(tool, redacted_args)
        redactor = self._select_result_redactor(redacted_args, argument_uses)
        pod_secrets = self._open_pod_secrets(redactor, cluster)
        redaction = ReadRedaction(
            redactor,
            self.hidden_values,
            can_search_unredacted=self._dependencies.can_search_unredacted,
            serves_fixed_checks=tool.runs_fixed_checks,
            can_search_words=self._dependencies.can_search_words,
            write_audit_event=lambda kind, body: self.write_audit_event(kind, tool, body),
            learn_pod_secrets=pod_secrets.learn_secrets,
        )
        tool_context = _ToolCallContext(self, tool, redaction, pod_secrets)
        tool_context.needs_totals = needs_totals
        try:
            self._enforce_policy_decision(request, decision)
            resolved_args = self._resolve_markers(tool, validated_args, argument_uses)
            with (
                capture_reads(tool_context.reads),
                capture_gaps() as gap_log,
                use_read_time_limits(self.time_limits),
                redactor.share_markers(),
            ):
                if accepts_absence:
                    result = _run_tool_or_prove_absence(tool, resolved_args, tool_context, cluster)
                else:
                    result = _run_tool(tool, resolved_args, tool_context)
                gap_log.add_gaps(result.gaps)
        except InterlockError as error:
            self._redact_and_audit_error(tool, error)
            if isinstance(error, OutOfTime):
                raise
            if cluster and isinstance(error, Unreachable):
                self.unreachable_clusters[cluster] = error.message
            elif not isinstance(error, PolicyDenied | Forbidden):
                self._record_failed_call(tool, redacted_args, tool_context.reads.build_provenance())
            raise
        limits = tool_context.access_denials.merge_into_limits((*result.limits, *settings_limits))
        limits += pod_secrets.list_limits()
        for argument_name, use in argument_uses.items():
            limits += tuple(self.hidden_values.iter_search_limits(redacted_args[argument_name], use))
        locators = (
            _add_cluster_to_query_locators(result.locators, cluster)
            if self._has_multiple_clusters
            else result.locators
        )
        provenance = self._redact_provenance(tool_context.reads.build_provenance())
        result = replace(result, limits=limits, locators=locators)
        result = _add_gaps_to_result(result, gap_log)
        try:
            evidence = self._build_and_store_evidence(
                tool,
                redacted_args,
                result,
                is_audited,
                provenance,
                redactor=_build_last_redactor(redaction, resolved_args),
            )
        except NotServed as error:  # the redacted data does not fit the tool's model
            self.write_audit_event("tool.failed", tool, {"error": error.message})
            raise
        if result.error:
            self._redact_and_audit_error(tool, result.error)
            raise result.error
        return evidence

    def trace_call(
        self, name: str, args: Mapping[str, JsonValue], *, is_tentative: bool = False
    ) -> CallTrace:
        """Call a tool like `call_tool`, and return all that the call added to the question.

        With `is_tentative`, the call is audited, but only `adopt_trace` adds it to the question.
        """
        trace = CallTrace()
        branch = get_current_branch()

        def collect_evidence(evidence: Evidence) -> None:
            if not is_tentative:
                self._dependencies.on_evidence(evidence)
            apply_in_call_order(lambda: trace.evidence.append(evidence), owner=branch)

        runner = copy(self)
        runner._dependencies = replace(self._dependencies, on_evidence=collect_evidence)
        runner.object_names = trace.object_names
        runner.failed_calls = trace.failed_calls
        try:
            runner.call_tool(name, args)
        finally:
            if not is_tentative:
                self.adopt_trace(replace(trace, evidence=[]))
        return trace

    def adopt_trace(self, trace: CallTrace) -> None:
        """Add a call to the question. Its evidence must be the principal's own, stored and audited."""
        self.object_names.add_names(trace.object_names)
        self.failed_calls.extend(trace.failed_calls)
        for evidence in trace.evidence:
            self._dependencies.on_evidence(evidence)

    def _redact_and_audit_error(self, tool: Tool[Any], error: InterlockError) -> None:
        error.message = self._redact_text(error.message)
        error.hint = self._redact_text(error.hint) if error.hint else None
        self.write_audit_event("tool.failed", tool, {"error": error.message})

    def store_user_input_as_evidence(self, tool: Tool[Any], result: Result) -> Evidence:
        """Turn content that the principal supplied into evidence.

        Nothing is read, so the policy is not checked.
        """
        return self._build_and_store_evidence(
            tool,
            {},
            result,
            self.write_audit_event("tool.intent", tool, {"args": {}}),
            Provenance(),
            redactor=self._dependencies.redactor,
        )

    def require_permission(self, request: AuthzRequest) -> None:
        """Check a request against the policy.

        Raises PolicyDenied, which names the rule, if the policy refuses. The refusal is written to the audit
        log.
        """
        self._enforce_policy_decision(request, authorize(self._dependencies.policy, self._principal, request))

    def _map_argument_uses(self, tool: Tool[Any], names: Iterable[str]) -> dict[str, ArgumentUse]:
        declared_uses = dict(tool.argument_uses)
        default_use: ArgumentUse = "unchanged" if tool.name in self._dependencies.extra_tools else "value"
        return {name: declared_uses.get(name, declared_uses.get("*", default_use)) for name in names}

    def _select_result_redactor(self, redacted_args: JsonValue, uses: Mapping[str, ArgumentUse]) -> Redactor:
        """Number the result's secrets, unless it can repeat a guess of the caller."""
        from interlock.core.redaction.markers import has_secret_marker

        has_query = not {"query", "filter", "outside"}.isdisjoint(uses.values())
        can_repeat_guess = has_query or has_secret_marker(str(redacted_args))
        return self._dependencies.redactor.copy_for_origin(
            "typed" if can_repeat_guess else "live"
        ).copy_for_call()

    def _open_pod_secrets(self, redactor: Redactor, cluster: str) -> SharedPodSecrets:
        from interlock.core.clusters.known_pod_secrets import SharedPodSecrets

        return SharedPodSecrets(
            redactor,
            self._dependencies.clusters,
            cluster or self._dependencies.default_cluster,
            self._dependencies.known_pod_secrets,
        )

    def _resolve_markers(self, tool: Tool[Any], args: Args, uses: Mapping[str, ArgumentUse]) -> Args:
        given_args = args.model_dump(mode="json", exclude_unset=True)
        resolved_args = {
            name: self.hidden_values.resolve_argument(argument, uses.get(name, "unchanged"))
            for name, argument in given_args.items()
        }
        if resolved_args == given_args:
            return args
        return validate_tool_arguments(tool.name, type(args), resolved_args)

    def _check_settings(self, tool: Tool[Any], args: Args) -> tuple[str, ...]:
        try:
            return self._dependencies.check_settings(tool, args)
        except InterlockError as error:
            error.message = self._redact_text(error.message)
            self.write_audit_event("tool.failed", tool, {"error": error.message})
            raise

    def _select_allowed_cluster_request(self, request: AuthzRequest) -> AuthzRequest:
        """Return the request for the first cluster on which it is allowed, or else unchanged."""
        policy = self._dependencies.policy
        requests = (replace(request, resource=name) for name in self.cluster_names)
        return next(
            (candidate for candidate in requests if authorize(policy, self._principal, candidate).allowed),
            request,
        )

    @property
    def _has_multiple_clusters(self) -> bool:
        return len(self._dependencies.clusters) > 1

    def _resolve_cluster_argument(self, args: Args) -> str:
        requested_name = getattr(args, "cluster", None)
        return self.resolve_cluster_name(requested_name) if isinstance(requested_name, str) else ""

    def _resolve_workspace_argument(self, args: Args) -> str:
        requested_name = getattr(args, "workspace", None)
        workspace_backend = self.get_backend(WorkspaceResolver) if isinstance(requested_name, str) else None  # type: ignore[type-abstract]
        return (
            workspace_backend.resolve_workspace_name(requested_name)
            if workspace_backend and isinstance(requested_name, str)
            else ""
        )

    def _redact_arguments(self, args: Args, cluster: str) -> dict[str, JsonValue]:
        """Return the redacted arguments for the evidence and the audit log.

        With several clusters, they always name the call's cluster.
        """
        redacted_value = self.redact_value(args.model_dump(mode="json", exclude_defaults=True))
        redacted_args = redacted_value if isinstance(redacted_value, dict) else {}
        return (
            {**redacted_args, "cluster": cluster}
            if cluster and self._has_multiple_clusters
            else redacted_args
        )

    def _record_failed_call(
        self, tool: Tool[Any], args: dict[str, JsonValue], provenance: Provenance
    ) -> None:
        """Add a call to `failed_calls`, without its cluster reads.

        An error quotes only the names of cluster objects, and `object_names` already has those.
        """
        reads = self._redact_provenance(provenance).reads
        other_reads = tuple(read for read in reads if not read.source.startswith(CLUSTER_PREFIX))
        self.failed_calls.append(
            CallRecord(
                tool.name,
                select_text_arguments(args),
                reads=other_reads,
                permits=provenance.permits,
                has_failed=True,
            )
        )

    def _redact_provenance(self, provenance: Provenance) -> Provenance:
        """Redact the namespace and detail of each recorded read from a source other than a cluster.

        These texts can come from log lines and alerts. A namespace that contained a secret is treated as all
        namespaces.
        """
        texts = [
            text
            for read in provenance.reads
            if not read.source.startswith(CLUSTER_PREFIX)
            for text in (read.namespace, read.detail)
        ]
        redacted_by_original = {
            text: redacted_text
            for text in set(texts)
            if text and (redacted_text := self._redact_text(text)) != text
        }
        reads = (
            SourceRead(
                source,
                EVERY_NAMESPACE if namespace in redacted_by_original else namespace,
                redacted_by_original.get(detail, detail),
            )
            for source, namespace, detail in provenance.reads
        )
        return replace(provenance, reads=tuple(reads))

    def _build_and_store_evidence(
        self,
        tool: Tool[Any],
        args: dict[str, JsonValue],
        result: Result,
        is_audited: bool,
        provenance: Provenance,
        *,
        redactor: Redactor,
    ) -> Evidence:
        from interlock.core.redaction.markers import count_markers_by_kind

        redacted_data, redaction_counts = redactor.clean_value(result.data)
        redacted_data = self.hidden_values.conceal_value(redacted_data)
        text = self._redact_text(result.text) if result.text else tool.render_text(redacted_data)
        text = self._qualify_none_found(result, text)
        redacted = redactor.clean(Untrusted(text))
        truncated = truncate_middle_lines(redacted.text, tool.compute_text_limit(redacted.text))
        evidence = Evidence(
            id=generate_evidence_id(),
            tool=tool.name,
            args=args,
            kind=result.kind,
            subject=self._redact_text(result.subject),
            text=truncated.text,
            taken_at=self._dependencies.clock.now(),
            principal=self._principal.id,
            locators=self._redact_locators(result.locators),
            data=redacted_data,
            redactions=_merge_counts_by_max(
                redaction_counts, redacted.counts, count_markers_by_kind(redacted.text)
            ),
            omitted_lines=truncated.omitted_lines,
            omitted_bytes=truncated.omitted_bytes,
            limits=tuple(self._redact_text(limit) for limit in result.limits),
            uncut=redacted.text if truncated.omitted_bytes else "",
            provenance=provenance,
            gaps=tuple(replace(gap, text=self._redact_text(gap.text)) for gap in result.gaps),
            echoes=self._list_echoes(result, args, redacted.text, redactor),
        )
        evidence, is_stored = self._store_evidence_with_audit_entry(
            tool, evidence, redacted.text, is_truncated=bool(truncated.omitted_bytes)
        )
        evidence = (
            evidence
            if is_audited and is_stored
            else replace(evidence, limits=(*evidence.limits, NOT_AUDITED_NOTICE))
        )
        self._dependencies.on_evidence(evidence)
        return evidence

    def _list_echoes(
        self, result: Result, redacted_args: dict[str, JsonValue], text: str, redactor: Redactor
    ) -> tuple[str, ...]:
        """Return the typed text that no source confirmed. That includes a word that only a limit repeats."""
        typed_text = " ".join(iter_json_strings(redacted_args | {"cluster": ""}))
        words = typed_text.replace(",", " ").split()
        if result.echoes is not None or not result.says_none_found:
            limits_text = self._redact_text("\n".join(result.limits))
            shown_text = f"{self._redact_text(result.subject)} {text}".lower()
            words = [word for word in words if word in limits_text and word.lower() not in shown_text]
        declared_echoes = [
            self.hidden_values.conceal_text(redactor.clean_text(echo)) for echo in result.echoes or () if echo
        ]
        return tuple(dict.fromkeys([*declared_echoes, *words]))

    def _qualify_none_found(self, result: Result, text: str) -> str:
        """Open an unproven "none found" with its gap. No line is added, because callers count lines."""
        news = conclude_good_news("none found", result.gaps)
        if not result.says_none_found or isinstance(news, GoodNews):
            return text
        redacted_limit = self._redact_text(news.gap.limit)
        one_line_limit = " ".join(redacted_limit.split())
        opening = truncate_words_with_ellipsis(one_line_limit, _MAX_OPENING_GAP_CHARS)
        return f"{opening}. In the rest: {text or 'nothing'}"

    def _store_evidence_with_audit_entry(
        self, tool: Tool[Any], evidence: Evidence, text: str, *, is_truncated: bool
    ) -> tuple[Evidence, bool]:
        """Store the evidence and its audit entry in one transaction.

        Return the evidence and whether it was stored.
        """
        full_text = text if is_truncated else None
        stored_evidence, insert_evidence = self._dependencies.evidence.prepare_insert(evidence, full_text)
        outcome: dict[str, JsonValue] = {
            "evidence": evidence.id,
            "sha256": hashlib.sha256(text.encode()).hexdigest(),
            "redactions": dict(evidence.redactions),
        }
        try:
            self._dependencies.audit.append(
                "tool.outcome", self._build_audit_event_body(tool, outcome), beside=insert_evidence
            )
        except StoreFailed:
            self.write_audit_event("tool.outcome", tool, outcome)
            return evidence, False
        return stored_evidence, True

    def _enforce_policy_decision(self, request: AuthzRequest, decision: AuthzDecision) -> None:
        if not decision.allowed:
            refusal_details = refusal(self._principal, request, decision)
            self._dependencies.audit.note(
                "policy.refused", {"conversation": self._conversation, **refusal_details}
            )
        check(decision, self._principal, request)

    def _redact_locators(self, locators: tuple[Locator, ...]) -> tuple[Locator, ...]:
        """Redact the text fields of all locators in one pass. File and object names are untrusted input too."""
        text_fields = [
            {
                field_name: field_value
                for field_name, field_value in locator.model_dump(exclude={"kind"}).items()
                if isinstance(field_value, str)
            }
            for locator in locators
        ]
        texts: list[JsonValue] = [text for fields in text_fields for text in fields.values()]
        redacted_texts = self.redact_value(texts)
        if redacted_texts == texts or not isinstance(redacted_texts, list):
            return locators
        replacements = iter(redacted_texts)
        updates = [dict(zip(fields, replacements, strict=False)) for fields in text_fields]
        return tuple(
            locator.model_copy(update=update) for locator, update in zip(locators, updates, strict=True)
        )

    def write_audit_event(self, kind: str, tool: Tool[Any], body: Mapping[str, JsonValue]) -> bool:
        """Write a step of a tool call to the audit log, and return whether that succeeded."""
        return self._dependencies.audit.note(kind, self._build_audit_event_body(tool, body))

    def _build_audit_event_body(self, tool: Tool[Any], body: Mapping[str, JsonValue]) -> dict[str, JsonValue]:
        return {
            "principal": self._principal.id,
            "conversation": self._conversation,
            "tool": tool.name,
            **body,
        }

    def _redact_text(self, text: str) -> str:
        return self.hidden_values.conceal_text(self._dependencies.redactor.clean_text(text))


def _build_last_redactor(redaction: ReadRedaction, args: Args) -> Redactor:
    """Return the redactor for a finished result, which can repeat a guess from the arguments.

    The readers have numbered the secrets of their records, so a secret that is found only now gets no number.
    """
    redactor = redaction.redactor.copy_for_result(args.model_dump_json())
    return redactor if redaction.serves_fixed_checks else redactor.copy_for_origin("typed")


def _run_tool(tool: Tool[Any], args: Args, context: _ToolCallContext) -> Result:
    """Run a tool. Even `Path.exists` raises for a name that is too long or closed, and any path may be one."""
    try:
        return tool.run(args, context)
    except OSError as error:
        if error.filename is None or error.errno not in (errno.ENAMETOOLONG, errno.ELOOP, errno.EACCES):
            raise
        raise BadInput(
            f"{tool.name} cannot use a path: {error.strerror}",
            hint="check the paths in the arguments, and in the files that they name",
        ) from None


def _run_tool_or_prove_absence(
    tool: Tool[Any], args: Args, context: _ToolCallContext, cluster: str, *, is_fresh: bool = False
) -> Result:
    try:
        return _run_tool(tool, args, context)
    except InterlockError as error:
        result = build_absence_result(tool.name, cluster, error)
        if result is None:
            raise
        if error.clear_cache and not is_fresh:
            error.clear_cache()
            return _run_tool_or_prove_absence(tool, args, context, cluster, is_fresh=True)
        context.reads.add_provenance(Provenance((SourceRead(CLUSTER_PREFIX + cluster),)))
        return result


def _add_gaps_to_result(result: Result, gap_log: GapLog) -> Result:
    """Add the call's gaps, and a limit for each failed read that the tool does not mention."""
    unmentioned_gaps = (*result.gaps, *gap_log.list_unmentioned_failures(result.limits))
    new_limits = [gap.limit for gap in unmentioned_gaps if gap.limit not in result.limits]
    return replace(result, limits=(*result.limits, *new_limits), gaps=gap_log.list_gaps())


def _build_authorization_request(tool: Tool[Any], args: Args, cluster: str, workspace: str) -> AuthzRequest:
    if workspace:
        return AuthzRequest(tool.name, workspace, kind="Workspace")
    namespace = getattr(args, "namespace", "")
    return AuthzRequest(tool.name, cluster or "*", namespace=namespace if isinstance(namespace, str) else "")


class _ToolCallContext:
    """The `Context` of one running tool. It tracks what the tool reads and which reads the cluster denies."""

    def __init__(
        self, runner: ToolRunner, tool: Tool[Any], redaction: ReadRedaction, pod_secrets: SharedPodSecrets
    ) -> None:
        self._pod_secrets = pod_secrets
        self.clock = runner.clock
        self.redaction = redaction
        self.needs_totals = True
        self._tool = tool
        self.access_denials = AccessDenials()
        self.reads = ReadLog()
        self._runner = runner
        self._pod_specs: dict[tuple[str, str, str], JsonView] = {}

    def get_cluster_reader(self, name: str = "") -> ClusterReads:
        from interlock.core.clusters.redacting_reader import RedactingReader

        reader = self._open_cluster_reader(name)
        if not self.redaction.serves_fixed_checks:
            # It goes below the other wrappers, so that they record nothing of an object that a selector dropped.
            reader = RedactingReader(reader, self.redaction.redactor)
        return self._track_reads(reader, name)

    def get_unredacted_log_reader(self, cluster: str) -> Callable[..., str]:
        return self._track_reads(self._open_cluster_reader(cluster), cluster).logs

    def _open_cluster_reader(self, name: str) -> ClusterReads:
        from interlock.core.clusters.pod_secrets import PodSecretHider

        return PodSecretHider(
            self._runner.get_cluster_reader(name),
            self.redaction.redactor,
            self._pod_specs,
            self._pod_secrets.learn_secrets,
        )

    def _track_reads(self, reader: ClusterReads, name: str) -> ClusterReads:
        reader = wrap_reader_to_record_denials(reader, self.access_denials)
        return track_cluster_reads(
            reader, self._runner.resolve_cluster_name(name), self.reads, self._runner.object_names
        )

    def resolve_cluster_name(self, name: str = "") -> str:
        return self._runner.resolve_cluster_name(name)

    def get_backend[T](self, backend_type: type[T]) -> T | None:
        backend = self._runner.get_backend(backend_type)
        if isinstance(backend, RedactingBackend):
            return cast(T, backend.apply_redaction(self.redaction))
        return backend

    def redact_value(self, value: JsonValue) -> JsonValue:
        return self.redaction.redactor.clean_value(value)[0]

    def require_permission(self, request: AuthzRequest) -> None:
        self._runner.require_permission(request)
        if request.act == "read":
            self.reads.add_provenance(Provenance(permits=(request,)))

    def write_audit_event(self, kind: str, body: Mapping[str, JsonValue]) -> bool:
        return self._runner.write_audit_event(kind, self._tool, body)

    def call_tool(self, name: str, args: Mapping[str, JsonValue]) -> Evidence:
        evidence = self._runner.call_tool(name, args)
        self.reads.add_provenance(Provenance(nested=evidence.list_call_records()))
        return evidence


def _add_cluster_to_query_locators(locators: tuple[Locator, ...], cluster: str) -> tuple[Locator, ...]:
    """Add the cluster name to the locators of cluster queries. Object locators already have it."""
    return tuple(
        locator.model_copy(update={"system": f"{locator.system} of cluster {cluster}"})
        if cluster and isinstance(locator, QueryLocator) and locator.system in _CLUSTER_SCOPED_SYSTEMS
        else locator
        for locator in locators
    )


def validate_tool_arguments[ModelT: BaseModel](
    tool_name: str, model: type[ModelT], args: Mapping[str, JsonValue]
) -> ModelT:
    """Validate the arguments against the tool's model, and return the model instance.

    Raises UnknownName or BadInput, which names the first wrong argument.
    """
    try:
        return model.model_validate(drop_null_options(model, args))
    except ValidationError as error:
        if decoded_args := _decode_text_arguments(args, error):
            return validate_tool_arguments(tool_name, model, {**args, **decoded_args})
        # A misspelled argument also causes a missing one. Report the misspelling, which is more helpful.
        first_error = min(error.errors(), key=lambda error_detail: error_detail["type"] != "extra_forbidden")
        name = ".".join(str(part) for part in first_error["loc"]) or "arguments"
        if first_error["type"] == "extra_forbidden":
            unknown_name_error = UnknownName(f"argument of {tool_name}:", name, model.model_fields)
            valid_names = ", ".join(model.model_fields) or "none"
            unknown_name_error.hint = (
                f"{unknown_name_error.hint} Its arguments are {valid_names}"
                if unknown_name_error.hint
                else f"its arguments are {valid_names}"
            )
            raise unknown_name_error from None
        raise BadInput(f"{tool_name}: {name}: {first_error['msg']}") from None


def _decode_text_arguments(args: Mapping[str, JsonValue], error: ValidationError) -> dict[str, JsonValue]:
    """Return the lists and objects that a client sent as text, where the tool takes no text.

    The text is JSON, or the only element of a list.
    """
    decoded_args: dict[str, JsonValue] = {}
    for detail in error.errors():
        name = str(detail["loc"][0]) if detail["loc"] else ""
        text = args.get(name)
        if isinstance(text, str) and detail["type"].endswith("_type"):
            value = parse_json_or_none(text)
            if isinstance(value, list | dict):
                decoded_args[name] = value
            elif detail["type"] in ("list_type", "tuple_type") and text.strip()[:1] not in ("", "[", "{"):
                decoded_args[name] = [text]
    return decoded_args


def _merge_counts_by_max(*all_counts: Mapping[str, int]) -> dict[str, int]:
    """Merge the counts of several passes over one result. A reader may have redacted it before the first."""
    kinds = sorted({kind for counts in all_counts for kind in counts})
    return {kind: max(counts.get(kind, 0) for counts in all_counts) for kind in kinds}
