"""Implements the `diagnose` tool.

It loads the diagnosis context, runs the checks and returns a verdict whose claims have evidence.
"""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta
from typing import ClassVar

from pydantic import Field

from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import BadInput, InterlockError
from interlock.core.evidence.gaps import report_error_gap
from interlock.core.gc_pause import pause_garbage_collection
from interlock.tools.analysis.changes.gitops_sites import build_gitops_site
from interlock.tools.analysis.changes.signed_changes import SignedChanges
from interlock.tools.analysis.diagnose.collection.behaviour import compare_behaviour
from interlock.tools.analysis.diagnose.collection.log_collection import collect_diagnosis_logs
from interlock.tools.analysis.diagnose.collection.long_logs import load_log_histories
from interlock.tools.analysis.diagnose.engine import CheckedDiagnosis, run_diagnosis_checks
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.measures import read_high_workload_metrics
from interlock.tools.analysis.diagnose.inputs.monitors import read_monitors
from interlock.tools.analysis.diagnose.inputs.needed_reads import waive_unrelated_gaps
from interlock.tools.analysis.diagnose.inputs.object_lists import is_kind_served
from interlock.tools.analysis.diagnose.inputs.scope import AlertIn, build_diagnosis_scope
from interlock.tools.analysis.diagnose.log_rules import TeamLogRules
from interlock.tools.analysis.diagnose.report.all_clear import (
    add_change_beside_old_noise,
    find_neighbour_doubt,
    qualify_all_clear,
)
from interlock.tools.analysis.diagnose.report.answer import build_diagnosis_result
from interlock.tools.analysis.diagnose.report.data import DiagnosisReport
from interlock.tools.analysis.diagnose.report.verdict import build_diagnosis_verdict
from interlock.tools.sources.cloud.reader import open_cloud_reader
from interlock.tools.sources.kubernetes.names import NoNamespace, find_missing_namespace_error
from interlock.tools.sources.platforms.sources import Platforms
from interlock.tools.tool import Args, Context, Cost
from interlock.tools.typed_tool import TypedResult, TypedTool


class DiagnoseArgs(Args):
    """The scope of a diagnosis.

    All fields are optional. With none set, every namespace that can be listed is examined.
    """

    namespace: str = Field(default="", description="Namespace to look at; empty: the alert's, or all")
    kind: str = Field(default="", description="Kind of the object in question, such as deployment")
    name: str = Field(default="", description="Name of the object in question")
    cluster: str = Field(default="", description="Cluster; empty: the default one")
    alert: AlertIn | None = Field(default=None, description="The alert to explain")
    since_minutes: int = Field(default=180, ge=1, le=10_080, description="How far back logs and events count")


class Diagnose(TypedTool[DiagnoseArgs, DiagnosisReport]):
    """The tool that finds problems, their start times and their causes."""

    name: ClassVar[str] = "diagnose"
    title: ClassVar[str] = "Diagnose"
    description: ClassVar[str] = (
        "Runs deterministic checks over pods, workloads, events, logs, monitors and recent changes of a namespace or "
        "workload, ties them into cause chains and gives a verdict with evidence. Call it first when something is wrong."
    )
    systems: ClassVar[tuple[str, ...]] = ("kubernetes", "logs", "monitors")
    argument_uses = (("alert", "unchanged"),)
    cost: ClassVar[Cost] = "expensive"
    runs_fixed_checks = True
    args = DiagnoseArgs
    data = DiagnosisReport

    def read_data(self, args: DiagnoseArgs, context: Context) -> TypedResult[DiagnosisReport]:
        """Load the diagnosis context, run the checks and return the verdict."""
        with pause_garbage_collection():
            diagnosis_context = load_diagnosis_context(args, context)
            missing = _find_missing_namespaces(diagnosis_context)
            diagnosis_context.namespaces = [ns for ns in diagnosis_context.namespaces if ns not in missing]
            diagnosis = _run_checks_and_comparison(diagnosis_context, context)
            # An alert's trouble can lie outside its namespace, such as on a node.
            if missing and not (args.alert and diagnosis.chains):
                raise next(iter(missing.values()))
            verdict = build_diagnosis_verdict(diagnosis_context, diagnosis)
            verdict = add_change_beside_old_noise(diagnosis_context, verdict, diagnosis.chains)
            neighbour_doubt = find_neighbour_doubt(diagnosis_context, verdict)
            waive_unrelated_gaps(diagnosis_context)
            result = build_diagnosis_result(
                diagnosis_context,
                diagnosis,
                qualify_all_clear(diagnosis_context, verdict, neighbour_doubt),
                context,
                _format_single_target(diagnosis_context),
            )
            cluster = diagnosis_context.cluster
            kinds = (args.kind,) if cluster and args.kind and not is_kind_served(cluster, args.kind) else ()
            # The report is not redacted yet, so a search in its text would confirm a guessed secret.
            result = replace(result, echoes=(*kinds, *missing))
            # Its caches refer back to it, so its log lines would stay until the next full collection.
            vars(diagnosis_context).clear()
            return result

    def render_data(self, report: DiagnosisReport) -> str:
        """Render the report with one statement per line: the verdict, the findings, and what was read."""
        return "\n".join(report.report)


def _find_missing_namespaces(diagnosis_context: DiagnosisContext) -> dict[str, NoNamespace]:
    """Return the error for each requested namespace that neither the cluster nor a log has."""
    cluster = diagnosis_context.cluster
    seen_namespaces = {pod.workload.namespace for pod in diagnosis_context.pods}
    seen_namespaces.update(line.namespace for line in diagnosis_context.lines)
    return {
        name: error
        for name in diagnosis_context.scope.namespaces
        if cluster and name not in seen_namespaces and (error := find_missing_namespace_error(cluster, name))
    }


def _run_checks_and_comparison(diagnosis_context: DiagnosisContext, context: Context) -> CheckedDiagnosis:
    """Run the checks. A cluster or namespace is always compared, and an object only before its all-clear."""
    scope = diagnosis_context.scope
    if not (diagnosis_context.targets or scope.requested_name or scope.alert):
        diagnosis_context.behaviour = compare_behaviour(diagnosis_context, context)
    diagnosis = run_diagnosis_checks(diagnosis_context)
    if diagnosis_context.target_workloads and not diagnosis.chains:
        diagnosis_context.behaviour = compare_behaviour(diagnosis_context, context)
        if diagnosis_context.behaviour.server_failures:
            return run_diagnosis_checks(diagnosis_context)
    return diagnosis


def load_diagnosis_context(args: DiagnoseArgs, context: Context) -> DiagnosisContext:
    """Load the diagnosis context for the arguments, including monitors, logs and metrics."""
    diagnosis_context = load_present_state(args, context)
    load_log_histories(diagnosis_context)
    diagnosis_context.measures = read_high_workload_metrics(diagnosis_context, context, args.cluster)
    return diagnosis_context


def load_present_state(args: DiagnoseArgs, context: Context) -> DiagnosisContext:
    """Load the objects, the monitors and the newest log lines."""
    limits: list[str] = []
    diagnosis_context = DiagnosisContext(
        _open_cluster_reader(args.cluster, context, limits),
        build_diagnosis_scope(args.namespace, args.kind, args.name, args.alert),
        context.clock.now(),
        timedelta(minutes=args.since_minutes),
        limits=limits,
        platforms=context.get_backend(Platforms),
        signed_changes=context.get_backend(SignedChanges),
        cloud=open_cloud_reader(context, args.cluster),
    )
    if diagnosis_context.cluster is not None:
        diagnosis_context.gitops_site = build_gitops_site(diagnosis_context.cluster, context, "diagnose")
    if team_rules := context.get_backend(TeamLogRules):
        diagnosis_context.team_rules = team_rules.by_name
    diagnosis_context.select_namespaces()
    diagnosis_context.prefetch_common_kinds(*diagnosis_context.namespaces)
    diagnosis_context.monitors = read_monitors(
        context, diagnosis_context.limits, args.cluster, diagnosis_context.scope.namespaces
    )
    collect_diagnosis_logs(diagnosis_context, context)
    diagnosis_context.read_skipped_history({line.namespace for line in diagnosis_context.lines if line.warns})
    return diagnosis_context


def _open_cluster_reader(cluster_name: str, context: Context, limits: list[str]) -> ClusterReads | None:
    try:
        return context.get_cluster_reader(cluster_name)
    except BadInput as error:
        if cluster_name:
            raise
        limits.append(report_error_gap("cluster", error, "the cluster"))
    except InterlockError as error:
        limits.append(report_error_gap("cluster", error, "the cluster"))
    return None


def _format_single_target(diagnosis_context: DiagnosisContext) -> str:
    targets = sorted(diagnosis_context.target_workloads)
    return str(targets[0]) if len(targets) == 1 else ""


TOOL = Diagnose()
