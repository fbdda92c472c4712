"""Turns the output of a command into evidence, when its requester hands it to the conversation.

No model can call for it. Its locator restricts all that repeats it to the readers of the change and the pod's logs.
"""

from __future__ import annotations

from pydantic import JsonValue

from interlock.agent.access.visibility.requests import COMMAND_OUTPUT_TOOL
from interlock.agent.intake.quotes import render_quote_rows
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.services import TurnServices
from interlock.approvals.record.titles import describe_place, format_title
from interlock.core.errors import NotFound, NotServed
from interlock.core.evidence.model import Evidence, QueryLocator
from interlock.core.identity import Principal
from interlock.core.policy.egress import Origins
from interlock.tools.tool import Args, Context, Result, Tool


class _CommandOutput(Tool[Args]):
    name = COMMAND_OUTPUT_TOOL
    title = "Read a command's output"
    description = "What a signed command printed in a pod."
    systems = ("changes",)
    args = Args

    def __init__(self, result: Result) -> None:
        self._result = result

    def run(self, args: Args, context: Context) -> Result:
        return self._result

    def render_text(self, data: JsonValue) -> str:
        return render_quote_rows(data)


def load_command_evidence(
    runtime: TurnServices, reads: TurnReads, asker: Principal, change_id: str
) -> Evidence:
    """Raises NotFound or PolicyDenied unless the asker may hand over the output of this change."""
    if runtime.approvals is None:
        raise NotServed("changes are off")
    client = runtime.approvals.change_client
    person = runtime.people.resolve_principal(asker).principal
    change = client.get(person, change_id)
    client.command_outputs.require_hand_over(person, change)
    output = client.command_outputs.find_output(person, change)
    if output is None:
        raise NotFound(f"the output of {change.id} is not stored")
    reads.origin_tracker.add_origins(Origins(frozenset({change.cluster})))
    command = f"{format_title(change)} {describe_place(change.cluster, change.namespace)}"
    rows: list[JsonValue] = [
        {"source": change.id, "text": f"{command}: {change.note}"},
        {"source": "its output", "text": output.render_text()},
    ]
    locator = QueryLocator(system=COMMAND_OUTPUT_TOOL, query=change.id)
    result = Result("document", f"the output of {change.id}", rows, (locator,))
    return reads.tool_runner.store_user_input_as_evidence(_CommandOutput(result), result)
