"""The `iac_drift` tool, which reports the differences between infrastructure code and a cluster."""

from __future__ import annotations

from collections.abc import Iterator
from difflib import SequenceMatcher
from typing import TYPE_CHECKING

from pydantic import Field, JsonValue

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import InterlockError, NotFound
from interlock.core.evidence.gaps import report_gap
from interlock.core.evidence.good_news import GoodNews, conclude_good_news
from interlock.core.evidence.model import FileLocator, ObjectLocator, QueryLocator
from interlock.core.text.wording import format_count, format_name_list
from interlock.tools.iac.drift.comparison.live_objects import LiveObjects
from interlock.tools.iac.drift.comparison.report import (
    SECRET_VALUES_NOTE,
    LocatedDrift,
    ObjectComparison,
    Report,
    build_drift_report,
    find_shared_grouping_labels,
    find_undeclared_objects,
    format_drift_value,
)
from interlock.tools.iac.rendering.basis.manifests import Manifest
from interlock.tools.knowledge.pages import require_knowledge_base
from interlock.tools.knowledge.repositories import qualify_bare_path, resolve_source_path
from interlock.tools.sources.kubernetes.objects import build_object_locator
from interlock.tools.tool import Args, Context, Result, Tool

if TYPE_CHECKING:
    from interlock.tools.iac.drift.code.declared_objects import DeclaredObjects

MAX_HINT_NOTES = 3
MAX_LIMITS = 20


class TypedPaths:
    """Marks the calls of a runner as typed by a person. No model's question has this backend."""


class IacDriftArgs(Args):
    """Which code against which cluster."""

    path: str = Field(
        "", description="a file or folder of manifests, a kustomization or chart; empty: all code"
    )
    kind: str = Field("", description="only objects of this kind, such as Deployment")
    name: str = Field("", description="only objects of this name")
    namespace: str = Field(
        "", description="only objects of this namespace; manifests that name none are taken to be in it"
    )
    beside: bool = Field(
        False, description="also objects that carry the code's labels and are not in the code"
    )
    cluster: str = Field("", description="empty: the default cluster")
    release: str = Field("", pattern=r"^([a-z0-9][a-z0-9.-]{0,52})?$", description="a chart's release name")
    values: list[str] = Field([], max_length=20, description="a chart's files of values")


class IacDrift(Tool[IacDriftArgs]):
    """Compares infrastructure code with the live objects of a cluster."""

    name = "iac_drift"
    title = "Compare infrastructure code with the cluster"
    description = (
        "What differs between manifests, kustomizations or charts and the live objects: only fields the code sets, and "
        "fields changed by hand; what the server defaults or sets by itself is no difference. Each with its line of code."
    )
    systems = ("knowledge", "kubernetes")
    cost = "expensive"
    runs_fixed_checks = True
    args = IacDriftArgs

    def run(self, args: IacDriftArgs, context: Context) -> Result:
        """Compare the selected manifests with the live objects and return the differences."""
        cluster = context.get_cluster_reader(args.cluster)
        declared_code, roots = _load_declared_manifests(args, context, cluster.name)
        live_objects = LiveObjects(cluster, args.namespace)
        selected_manifests = [
            manifest
            for manifest in declared_code.manifests
            if _matches_requested_filters(manifest, args, live_objects)
        ]
        if not selected_manifests:
            raise NotFound(
                f"no manifest of {args.path or 'the configured folders'} matches",
                hint="; ".join(declared_code.notes[:MAX_HINT_NOTES])
                or "name a folder of manifests with --knowledge or path",
            )
        report = build_drift_report(selected_manifests, live_objects)
        if args.beside:
            report.undeclared_objects = find_undeclared_objects(
                report, _iter_objects_with_shared_labels(cluster, live_objects, selected_manifests, report)
            )
        return _build_drift_result(cluster.name, args, report, declared_code, roots)


def _load_declared_manifests(
    args: IacDriftArgs, context: Context, cluster: str
) -> tuple[DeclaredObjects, dict[int, str]]:
    """Return the objects of all sources, and the root folder of each manifest by its id."""
    from interlock.tools.iac.drift.code.declared_objects import (
        CodeRequest,
        DeclaredObjects,
        load_declared_objects,
    )

    library = require_knowledge_base(context)
    sources = library.list_named_sources()
    declared = DeclaredObjects()
    roots: dict[int, str] = {}
    not_found_error: NotFound | None = None
    for named, path in resolve_source_path(sources, qualify_bare_path(sources, args.path)):
        values_paths = [
            resolve_source_path([named], qualify_bare_path(sources, values_path))[0][1]
            for values_path in args.values
        ]
        request = CodeRequest(
            path,
            args.namespace,
            release=args.release,
            values=values_paths,
            cluster=cluster,
            is_typed=context.get_backend(TypedPaths) is not None,
        )
        try:
            source_objects = load_declared_objects(
                named,
                request,
                named.source.build_redactor(library.means.clean),
                library.open_evaluation_setup(),
            )
        except NotFound as error:
            not_found_error = error
            continue
        roots |= dict.fromkeys(map(id, source_objects.manifests), str(named.source.path))
        declared.manifests += source_objects.manifests
        declared.notes += source_objects.notes
        declared.assumptions += source_objects.assumptions
        declared.unrendered_parts += dict.fromkeys(source_objects.unrendered_parts)
        if args.path:
            break
    if not declared.manifests and not_found_error is not None and not declared.notes:
        raise not_found_error
    declared.notes += library.unread()
    return declared, roots


def _matches_requested_filters(manifest: Manifest, args: IacDriftArgs, live_objects: LiveObjects) -> bool:
    kind = args.kind.lower().removesuffix("s")
    return (
        (
            not kind
            or manifest.kind.lower().removesuffix("s") == kind
            or args.kind.lower() in _list_kind_aliases(manifest, live_objects)
        )
        and (not args.name or manifest.name == args.name)
        and (not args.namespace or live_objects.resolve_namespace(manifest) in ("", args.namespace))
    )


def _list_kind_aliases(manifest: Manifest, live_objects: LiveObjects) -> tuple[str, ...]:
    kind = live_objects.find_resource_type(manifest)
    return (kind.plural, kind.full_name, *kind.short_names) if kind else ()


def _iter_objects_with_shared_labels(
    cluster: ClusterReads, live_objects: LiveObjects, manifests: list[Manifest], report: Report
) -> Iterator[KubeObject]:
    labels = find_shared_grouping_labels(manifests)
    if not labels:
        report.limits.append(
            "the code's objects share no label that marks them: what is beside them is not known"
        )
        return
    selector = ",".join(f"{key}={value}" for key, value in labels.items())
    resources_and_namespaces = {
        (kind.full_name, live_objects.resolve_namespace(manifest))
        for manifest in manifests
        if (kind := live_objects.find_resource_type(manifest))
    }
    for resource, namespace in sorted(resources_and_namespaces):
        try:
            yield from cluster.list_objects(resource, namespace or None, label_selector=selector).objects
        except InterlockError as error:
            report.limits.append(f"{resource} beside the code: {error.message}")


def _build_drift_result(
    cluster: str, args: IacDriftArgs, report: Report, declared_code: DeclaredObjects, roots: dict[int, str]
) -> Result:
    counts = {
        state: sum(comparison.state == state for comparison in report.comparisons)
        for state in ("differs", "missing", "same")
    }
    drifted = [comparison for comparison in report.comparisons if comparison.state != "same"]
    annotated = [
        comparison
        for comparison in report.comparisons
        if comparison.state == "same" and comparison.expected_differences
    ]
    limits = [*declared_code.notes, *declared_code.assumptions, *report.limits]
    remarks = (SECRET_VALUES_NOTE, *declared_code.assumptions)
    gap_count = _count_uncompared_parts([limit for limit in limits if limit not in remarks])
    headline = (
        f"{len(report.comparisons)} objects of the code compared: {counts['differs']} differ, "
        f"{counts['missing']} missing in the cluster, {counts['same']} the same"
    )
    if gap_count:
        headline += f"; {format_count(gap_count, 'part')} not compared"
    if declared_code.unrendered_parts:
        # This gap is not in `gap_count`, which sets the exit code: many charts have such a branch.
        part_names = format_name_list(declared_code.unrendered_parts)
        headline += f"; not rendered: {part_names}"
        gap_text = f"what {part_names} may declare"
        report_gap("code", "not_rendered", gap_text)
        limits.insert(0, gap_text)
    lines = [
        headline,
        *(line for comparison in drifted for line in _iter_object_drift_lines(comparison)),
        *(f"{comparison}: {note}" for comparison in annotated for note in comparison.expected_differences),
        *(
            f"{extra_object} is in the cluster and not in the code"
            for extra_object in report.undeclared_objects
        ),
    ]
    omitted_note = [f"{len(limits) - MAX_LIMITS} more limits"] if len(limits) > MAX_LIMITS else []
    locators = [
        drift_locator
        for comparison in drifted
        for drift_locator in _iter_drift_locators(comparison, cluster, roots)
    ]
    topic = " ".join(filter(None, (args.path, args.kind, args.name, args.namespace))) or "all code"
    objects: list[JsonValue] = [_comparison_to_json(comparison) for comparison in drifted]
    return Result(
        kind="report",
        subject="",
        data={
            "about": topic,
            "counts": dict(counts),
            "objects": objects,
            "lines": list(lines),
            "not_compared": gap_count,
            "not_rendered": list(declared_code.unrendered_parts),
        },
        locators=(*locators, *_iter_extra_object_locators(report, cluster))
        or (QueryLocator(system="drift", query=f"{topic} against {cluster}"),),
        limits=(*limits[:MAX_LIMITS], *omitted_note),
        summary=f"{len(drifted)} of {len(report.comparisons)} objects differ",
    )


def _count_uncompared_parts(notes: list[str]) -> int:
    """Report the notes as gaps and count them. A failed read that left no note counts as one part."""
    for note in notes:
        report_gap("code", "not_rendered", note)
    if isinstance(conclude_good_news("no drift"), GoodNews):
        return 0
    return len(notes) or 1


def _iter_object_drift_lines(comparison: ObjectComparison) -> Iterator[str]:
    location = f"{comparison.manifest.path}:{comparison.manifest.find_field_line(())}"
    if comparison.live_object is None:
        yield f"{comparison} is in the code ({location}) and not in the cluster"
        return
    for change in comparison.changes:
        yield f"{comparison} {_describe_field_drift(comparison.manifest, change)}"
    for note in comparison.notes:
        yield f"{comparison}: {note}"


def _describe_field_drift(manifest: Manifest, change: LocatedDrift) -> str:
    drift, location = change.difference, f"{manifest.path}:{change.line}"
    editor_clause = f", by {change.edit.manager} at {change.edit.at}" if change.edit else ""
    code_text, live_text = _format_differing_values(drift.code, drift.live)
    if drift.drift_type == "not in the code":
        return f"{drift.path}: not in the code ({location}), in the cluster {live_text}{editor_clause}"
    if drift.drift_type == "not in the cluster":
        return f"{drift.path}: {code_text} in the code ({location}), not in the cluster"
    return f"{drift.path}: {code_text} in the code ({location}), {live_text} in the cluster{editor_clause}"


def _format_differing_values(code_value: JsonValue, live_value: JsonValue) -> tuple[str, str]:
    """Format both values for display. For multi-line texts, show only the first lines that differ."""
    if not (isinstance(code_value, str) and isinstance(live_value, str) and "\n" in code_value + live_value):
        return format_drift_value(code_value), format_drift_value(live_value)
    code_lines, live_lines = code_value.splitlines(), live_value.splitlines()
    for tag, code_start, code_end, live_start, live_end in SequenceMatcher(
        None, code_lines, live_lines, autojunk=False
    ).get_opcodes():
        if tag != "equal":
            code_text, live_text = (
                " ".join(code_lines[code_start:code_end]),
                " ".join(live_lines[live_start:live_end]),
            )
            return (
                f"line {code_start + 1} {format_drift_value(code_text or None)}",
                f"line {live_start + 1} {format_drift_value(live_text or None)}",
            )
    return _describe_trailing_newline(code_value), _describe_trailing_newline(live_value)


def _describe_trailing_newline(text: str) -> str:
    return f"{'with' if text.endswith(chr(10)) else 'without'} a line break at its end"


def _comparison_to_json(comparison: ObjectComparison) -> JsonValue:
    return {
        "kind": comparison.manifest.kind,
        "namespace": comparison.namespace,
        "name": comparison.manifest.name,
        "state": comparison.state,
        "file": comparison.manifest.path,
        "line": comparison.manifest.find_field_line(()),
        "differences": [
            {
                "path": change.difference.path,
                "what": change.difference.drift_type,
                "code": _format_differing_values(change.difference.code, change.difference.live)[0],
                "live": _format_differing_values(change.difference.code, change.difference.live)[1],
                "line": change.line,
                "by": change.edit.manager if change.edit else "",
                "at": change.edit.at if change.edit else "",
            }
            for change in comparison.changes
        ],
    }


def _iter_drift_locators(
    comparison: ObjectComparison, cluster: str, roots: dict[int, str]
) -> Iterator[FileLocator | ObjectLocator]:
    for line in dict.fromkeys(
        [comparison.manifest.find_field_line(()), *(change.line for change in comparison.changes)]
    ):
        yield FileLocator(
            path=comparison.manifest.path,
            start_line=line,
            end_line=line,
            root=roots.get(id(comparison.manifest), ""),
        )
    if comparison.live_object is not None:
        yield build_object_locator(cluster, comparison.live_object)


def _iter_extra_object_locators(report: Report, cluster: str) -> Iterator[ObjectLocator]:
    return (build_object_locator(cluster, extra_object) for extra_object in report.undeclared_objects)


TOOL = IacDrift()
