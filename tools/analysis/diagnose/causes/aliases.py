"""Explains a problem by a moved model alias, if the workload loads its model through that alias."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta
from functools import partial

from interlock.core.clusters.objects import ObjectRef
from interlock.core.clusters.pod_template import get_pod_spec
from interlock.core.text.wording import format_time_of_day
from interlock.tools.analysis.changes.timeline import MODEL_KIND
from interlock.tools.analysis.diagnose.causes.case import CLOCK_TOLERANCE, Case
from interlock.tools.analysis.diagnose.inputs.references import list_referenced_config_objects
from interlock.tools.analysis.diagnose.model import Chain, Statement
from interlock.tools.analysis.diagnose.problem import Cause, Remedy, RemedyKind, Symptom
from interlock.tools.sources.platforms.model_links import find_model_alias_moves
from interlock.tools.sources.platforms.shapes import AliasSeen
from interlock.tools.tool import ToolCall

_EFFECT_WINDOW, _WEEK = timedelta(minutes=90), timedelta(days=7)
_MODEL_SYMPTOMS = frozenset({
    Symptom.CRASH, Symptom.OOM_KILLED, Symptom.NOT_READY, Symptom.REQUEST_ERRORS, Symptom.LOG_ERROR, Symptom.BAD_INPUT, Symptom.SLOW,
})  # fmt: skip


def explain_by_model_alias_move(case: Case, chain: Chain) -> Chain:
    """Set the cause to the last alias move that took effect shortly before the problem began.

    The workload picks up a move either by itself or when a new pod starts.
    """
    context, workload_object = case.context, case.context.workloads.get(case.workload)
    if (
        chain.cause
        or context.platforms is None
        or workload_object is None
        or case.symptom not in _MODEL_SYMPTOMS
    ):
        return chain
    settings = (
        get_pod_spec(workload_object),
        *(
            config_map.get_child("data")
            for config_map in list_referenced_config_objects(context, case.workload, "ConfigMap")
        ),
    )
    moves = find_model_alias_moves(context.platforms, settings)
    move = next(filter(partial(_has_alias_move_taken_effect, case), moves), None)
    if move is None or move.earliest is None:
        return chain
    model_ref = ObjectRef(MODEL_KIND, "", move.name)
    time_range = f"between {format_time_of_day(move.earliest, context.now)} and {format_time_of_day(move.since, context.now)}"
    summary = f"The alias {move.alias} of model {move.name} moved from version {move.before} to version {move.version} {time_range}."
    revert_step = f"point the alias {move.alias} back to version {move.before}"
    return replace(
        chain,
        cause=Cause(certainty="likely", edge="reference", subject=model_ref, summary=summary),
        statements=(
            *chain.statements,
            Statement(move.summary_line, (ToolCall.from_arguments("platform_versions", name=move.name),)),
        ),
        remedies=(Remedy(kind=RemedyKind.REVERT_EDIT, target=model_ref, summary=revert_step),),
    )


def _has_alias_move_taken_effect(case: Case, move: AliasSeen) -> bool:
    onset = case.onset
    if onset is None or move.earliest is None or move.earliest > onset + CLOCK_TOLERANCE:
        return False
    creation_times = (pod.raw.created_at for pod in case.context.list_workload_pods(case.workload))
    restarted = any(
        created_at
        and created_at >= move.earliest
        and -CLOCK_TOLERANCE <= onset - created_at <= _EFFECT_WINDOW
        for created_at in creation_times
    )
    return onset - move.since <= (_WEEK if restarted else _EFFECT_WINDOW)
