"""The action that applies ordinary manifests, as a sequence of `create-object` and `patch-object` steps.

Threat: a manifest escapes a rule of those actions, or of a named action with the same effect.
Mechanism: each object becomes a step of its own, which the proposal signs in place of the manifest.
Guarantee: it grants nothing, and the strictest rule of any step applies to all.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import override

from pydantic import JsonValue

from interlock.approvals.contract.model import Risk, Target
from interlock.approvals.sequences.actions.steps import RunSteps
from interlock.approvals.sequences.arguments import APPLY_ACTION, ApplyArgs, SequenceArgs, parse_steps
from interlock.approvals.sequences.manifests import ObjectName, extract_objects, parse_manifest
from interlock.core.errors import BadInput
from interlock.core.text.wording import join_first_names


class ApplyManifests(RunSteps):
    """Create or merge up to 100 objects under one approval, each as `create-object` or `patch-object` does.

    Fields that a manifest leaves out stay. Objects that are already as asked are not written.
    """

    name = APPLY_ACTION
    title = "Apply manifests"
    effect_description = "every object is as asked; the workloads' pods stay Ready"
    undo_description = "setting the fields back, and reversing each creation or deletion; what pods did stays"
    history_args = ("objects", "steps", "unchanged")
    previewed_args = history_args
    args = ApplyArgs

    @override
    def parse_args(self, raw_args: Mapping[str, JsonValue]) -> ApplyArgs:
        """Return the arguments with the objects in place of the text, whose comments may hold anything."""
        args = super().parse_args(raw_args)
        assert isinstance(args, ApplyArgs)
        if args.until:
            raise BadInput("apply cannot have an end", hint="request patch-object with `until`")
        if sum(map(bool, (args.manifest, args.objects, args.steps))) > 1:
            raise BadInput("apply takes one of manifest, objects and steps", hint="give only `manifest`")
        if args.steps:
            return args
        documents = parse_manifest(args.manifest) if args.manifest else args.objects
        return ApplyArgs(cluster=args.cluster, objects=[*extract_objects(documents, args.namespace)])

    @override
    def assess_risk(self, args: SequenceArgs) -> Risk:
        """Before the steps are known, it is rated as the mildest of them."""
        return super().assess_risk(args) if args.steps else "medium"

    @override
    def resolve_target(self, args: SequenceArgs) -> Target:
        """The target names the unchanged objects too, so that a request and its proposal have the same."""
        assert isinstance(args, ApplyArgs)
        object_names = [*map(ObjectName.from_object, args.objects), *args.unchanged]
        places = {(name.place, name.name) for name in object_names}
        places.update((step.place, step.target.name) for step in parse_steps(args))
        namespaces = {namespace for namespace, _ in places}
        namespace = namespaces.pop() if len(namespaces) == 1 else ""
        names = join_first_names(sorted({name for _, name in places}), 3)
        return Target(args.cluster, "objects", namespace, names)


ACTIONS = (ApplyManifests(),)
