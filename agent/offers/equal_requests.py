"""Decides whether two requests, written independently, are the same change."""

from __future__ import annotations

from dataclasses import dataclass

from pydantic import JsonValue

from interlock.agent.answers.offers import Offer, unwrap_pull_request_action
from interlock.agent.offers.owners import GitOwnershipChecker
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.errors import InterlockError
from interlock.tools.registry import ToolRunner

_Step = tuple[str, dict[str, JsonValue]]
_IMPLIED_ARGUMENTS = frozenset({"container", "revision"})
"""A request may name the only container or the previous revision, or leave it out."""
_ADDED_ARGUMENT = "seen_at"


@dataclass(frozen=True)
class RequestComparer:
    """Compares typed arguments. It does not matter whether a request goes to the cluster or to Git."""

    ownership: GitOwnershipChecker
    tool_runner: ToolRunner

    def are_equal(self, request: Offer, other: Offer) -> bool:
        """An invalid request equals none."""
        try:
            steps = self._list_typed_steps(request)
            other_steps = self._list_typed_steps(other)
            return len(steps) == len(other_steps) and all(map(self._are_steps_equal, steps, other_steps))
        except InterlockError:
            return False

    def _list_typed_steps(self, request: Offer) -> list[_Step]:
        cluster = request.args.get("cluster")
        steps = list_request_steps(request.action, request.args)
        action, args = steps[0] if len(steps) == 1 else (request.action, request.args)
        action, direct_args = unwrap_pull_request_action(action, args)
        action, args = self.ownership.complete_direct_change(
            action, {"cluster": cluster, **direct_args.raw}, self.tool_runner
        )
        typed_steps = []
        for step_action, step_args in list_request_steps(action, args):
            typed_args = find_action(step_action).parse_args({"cluster": args["cluster"], **step_args})
            typed_steps.append((step_action, typed_args.model_dump(mode="json", exclude={_ADDED_ARGUMENT})))
        return typed_steps

    def _are_steps_equal(self, step: _Step, other_step: _Step) -> bool:
        if step == other_step:
            return True
        action, args = step
        other_action, other_args = other_step
        differing_names = {name for name in {*args, *other_args} if args.get(name) != other_args.get(name)}
        is_left_out = not any(args.get(name) and other_args.get(name) for name in differing_names)
        if action != other_action or not (is_left_out and differing_names <= _IMPLIED_ARGUMENTS):
            return False
        context = self.ownership.build_action_context(args, self.tool_runner)
        known_action = find_action(action)
        diff, other_diff = (
            known_action.preview_offline(known_action.parse_args(step_args), context, allow_owned=True).diff
            for step_args in (args, other_args)
        )
        return diff == other_diff
