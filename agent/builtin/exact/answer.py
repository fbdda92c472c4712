"""Answers an exact question by the one call that its plan names, in the statements of the result as they stand."""

from __future__ import annotations

from dataclasses import replace

from interlock.agent.answer_parts import Table
from interlock.agent.builtin.exact.plans import CHANGES, FACTS, QUERY, USES, Plan
from interlock.agent.builtin.facts.calls import CompletedCall, Fact, QuestionCalls
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence, Section
from interlock.core.wording import capital, shortened
from interlock.tools.kubernetes.query import QueryData, cell_text
from interlock.tools.tool import ToolCall

MOST = 60
OWNERS = {
    "pods": frozenset(["Deployment", "StatefulSet", "DaemonSet", "Job"]),
    "jobs": frozenset(["CronJob"]),
}
"""What is told as the owner of pods and jobs; a CronJob owns its pods only through its jobs."""
NEAR = "a name near"
"""How kubernetes_facts begins to offer names."""
_LISTED = 5
_MEASURED = frozenset({"used", "use", "usage"})


def answered(calls: QuestionCalls, plan: Plan) -> BuiltinReply | None:
    """The reply to an exact question; None when a word that was taken for a name is none."""
    found = calls.make(plan.use)
    missing = _absence(calls, plan, found)
    if missing and _guessed(plan):
        return None
    if missing:
        return _reply(missing)
    if found.error:
        return BuiltinReply(brief=(ReplySentence(f"I cannot tell: {found.refused or found.error}"),))
    if _owns_none(calls, plan, found):
        kind = plan.use.args["kind"]
        return BuiltinReply(
            brief=(ReplySentence(f"I do not know: {plan.name} is there, and is nothing that has {kind}."),)
        )
    facts = _facts(found, plan)
    if not facts and _MEASURED & set(plan.wanted):
        return None  # use is measured, and no field of the object
    if not facts:
        wanted = " or ".join(plan.wanted)
        return BuiltinReply(
            brief=(ReplySentence(f"I do not know: nothing says the {wanted} of {plan.name}."),)
        )
    table = _table(found) if plan.use.tool == QUERY and not plan.wanted else None
    return replace(_reply(facts), parts=(table,) if table else ())


def _table(result: CompletedCall) -> Table | None:
    """Return the objects or groups of a query as a table; None when it names fewer than two."""
    data = QueryData.model_validate(result.data.raw)
    if len(data.groups) > 1:
        groups = tuple((key, str(count)) for key, count in data.groups)
        return Table(
            columns=(str(result.call.args["group_by"]), "count"), rows=groups, evidence=(result.display,)
        )
    shown = data.rows[:MOST]
    if len(shown) <= 1:
        return None
    places = ("namespace", "name") if len({row.namespace for row in shown}) > 1 else ("name",)
    columns = tuple(dict.fromkeys(key for row in shown for key in row.cells))
    rows = tuple(
        (*(row.namespace, row.name)[-len(places) :], *(cell_text(row.cells.get(key, "-")) for key in columns))
        for row in shown
    )
    total = len(data.rows) if "order_by" in result.call.args else data.count
    return Table(
        columns=(*places, *columns), rows=rows, omitted=total - len(rows), evidence=(result.display,)
    )


def _reply(facts: list[Fact]) -> BuiltinReply:
    """The first statement, with the next ones where they are few and short."""
    head, *rest = facts
    said = [ReplySentence(f"{capital(shortened(head.text, 380))}.", (head,))]
    if rest:
        names = ", ".join(fact.text for fact in rest[:_LISTED])
        more = f" and {len(rest) - _LISTED} more" if len(rest) > _LISTED else ""
        said.append(
            ReplySentence(f"{shortened(names, 390 - len(said[0].text))}{more}.", tuple(rest[:_LISTED]))
        )
    return BuiltinReply(brief=tuple(said), sections=(Section("In full", tuple(facts[:MOST])),), exact=True)


def _guessed(plan: Plan) -> bool:
    """Whether a word was only taken for a name."""
    if plan.node.isalpha():  # `what is on fire`
        return True
    return (not plan.sure or plan.use.tool == CHANGES) and bool(plan.name or plan.namespace)


def _count(result: CompletedCall) -> int:
    return 1 if result.call.tool == FACTS else result.data.number("count") or 0


def _absence(calls: QuestionCalls, plan: Plan, result: CompletedCall) -> list[Fact]:
    """That nothing is so called, with what is near, where the call found nothing."""
    if result.call.tool == FACTS and result.evidence:
        return statements(result) if result.data.number("found") == 0 else []
    nothing = result.evidence is not None and not _count(result) and plan.use.tool != USES
    if not result.error and not nothing:
        return []
    look = _look(plan)
    looked = calls.make(look) if look else None
    return statements(looked) if looked and looked.evidence and looked.data.number("found") == 0 else []


def _look(plan: Plan) -> ToolCall | None:
    """Whether what was named exists at all: the object, the node, the namespace."""
    if plan.name and plan.use.tool != FACTS:
        return ToolCall.of(FACTS, name=plan.name, kind=plan.kind, namespace=plan.namespace)
    if plan.node:
        return ToolCall.of(FACTS, name=plan.node, kind="nodes")
    return ToolCall.of(FACTS, name=plan.namespace, kind="namespaces") if plan.namespace else None


def statements(result: CompletedCall, about: tuple[str, ...] = ()) -> list[Fact]:
    """The statements of a facts read that are about these attributes, all when none is given."""
    said = [s for s in result.data.nodes("statements") if not about or s.text("about") in about]
    held = set(result.lines)
    return [result.fact(s.text("text")) for s in said if s.text("text") in held]


def _owns_none(calls: QuestionCalls, plan: Plan, result: CompletedCall) -> bool:
    """Whether nothing was found because the named object, a node or a Service, owns no such thing in the first place."""
    if plan.use.tool != QUERY or not plan.name or _count(result):
        return False
    looked = [c.data.nodes("statements") for c in calls if c.call.tool == FACTS and c.data.number("found")]
    kinds = {statement.text("text").partition(" ")[0] for said in looked for statement in said}
    return bool(kinds) and not kinds & OWNERS[str(plan.use.args["kind"])]


def _facts(result: CompletedCall, plan: Plan) -> list[Fact]:
    if result.call.tool == FACTS:
        return statements(result, plan.wanted)
    lines = [line for line in result.data.names("lines") if line in set(result.lines)]
    head, rest = lines[:1], lines[1:]
    if result.call.tool == QUERY and plan.wanted:
        rest = [line for line in rest if any(word in line for word in plan.wanted)]
    return [result.fact(line) for line in [*(head if plan.headline or not rest else []), *rest]]
