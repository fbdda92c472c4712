"""Describes the writes of actions as data.

A write can be shown, checked, predicted, signed and stamped before anything is sent.
An edit that adds an object's first annotation goes stale if any annotation appears meanwhile.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, dataclass, replace
from typing import Literal, Protocol, assert_never

from pydantic import JsonValue

from interlock.approvals.clusters.patches import (
    apply_json_patch,
    apply_merge_patch,
    build_json_patch_operation,
)
from interlock.approvals.contract.command_writes import (
    AddDebugContainer,
    CommandResult,
    RunCommand,
    format_debug_container_name,
)
from interlock.approvals.contract.writers import ClusterWriter, PatchType, ResponseBody
from interlock.approvals.pull_requests.forge_writes import (
    ClosePullRequest,
    CommitFiles,
    CreateBranch,
    ForgeWrite,
    OpenPullRequest,
)
from interlock.approvals.pull_requests.repositories import format_proposal_branch_name
from interlock.core.clusters.object_diff import (
    PROPOSAL_ANNOTATION,
    Diff,
    Object,
    build_deletion_diff,
    diff_objects,
)
from interlock.core.formats.canonical_json import Digest, compute_json_digest
from interlock.core.formats.json_view import JsonView

PLACEHOLDER_DIGEST = Digest("0" * 64)
"""Replaces the digest in a preview. The real digest is computed from the preview, so it is not known yet."""
_MAX_NAME_STEM_LENGTH = 47
"""Maximum length of a name's stem.

A Job name is limited to 63 characters, including the first ten characters of the digest and the suffix that
the Job controller adds for pods.
"""


@dataclass(frozen=True)
class Patch:
    """A write that patches specific fields of one object."""

    kind: str
    namespace: str
    name: str
    body: JsonValue
    type: PatchType = "merge"


@dataclass(frozen=True)
class Create:
    """A write that creates an object.

    The name consists of `stem` and the digest, so the object can be created only once.
    """

    kind: str
    namespace: str
    stem: str
    body: Mapping[str, JsonValue]
    has_exact_name: bool = False
    """Whether `stem` is the whole name."""

    def format_object_name(self, digest: Digest) -> str:
        """Return the name of the new object for this digest."""
        if self.has_exact_name:
            return self.stem
        return f"{self.stem[:_MAX_NAME_STEM_LENGTH].rstrip('-.')}-{digest[:10]}"


@dataclass(frozen=True)
class Delete:
    """A write that deletes the object with this uid."""

    kind: str
    namespace: str
    name: str
    uid: str


@dataclass(frozen=True)
class Evict:
    """A write that evicts the pod with this uid, if its disruption budgets allow it."""

    namespace: str
    name: str
    uid: str


@dataclass(frozen=True)
class CreateSilence:
    """A write that creates a silence in Alertmanager. The digest stamp goes into the comment."""

    body: Mapping[str, JsonValue]


@dataclass(frozen=True)
class ExpireSilence:
    """A write that expires a silence."""

    id: str


@dataclass(frozen=True)
class PullRequestWrite:
    """A write that is made as a pull request, in several steps.

    The fields name the cluster object that it concerns; `kind` is empty if there is none.
    """

    kind: str
    namespace: str
    name: str


@dataclass(frozen=True)
class RepositoryWrite:
    """One write of a pull request into `base`. Until it is stamped, its branch is only the prefix."""

    forge: str
    base: str
    request: ForgeWrite

    @property
    def commit(self) -> str:
        """The commit of the base that the write builds on, or '' if it names none."""
        if isinstance(self.request, CreateBranch):
            return self.request.commit
        return self.request.parent if isinstance(self.request, CommitFiles) else ""

    def omit_commit(self) -> RepositoryWrite:
        """Return the form that signs this write on any recent commit of the base."""
        if isinstance(self.request, CreateBranch):
            return replace(self, request=replace(self.request, commit=""))
        if isinstance(self.request, CommitFiles):
            return replace(self, request=replace(self.request, parent=""))
        return self


Verb = Literal["patch", "create", "delete", "evict", "silence", "expire", "pull-request", "steps", "exec"]
Write = (
    Patch
    | Create
    | Delete
    | Evict
    | CreateSilence
    | ExpireSilence
    | PullRequestWrite
    | RunCommand
    | AddDebugContainer
)
OutgoingWrite = Write | RepositoryWrite


class Sender(Protocol):
    """All that an action gets to make a change with."""

    def send(self, write: OutgoingWrite, resource_version: str = "") -> ResponseBody:
        """Stamp and send a write that the proposal signs. A cluster write is locked to `resource_version`.

        Raises NotSent for any other write. Raises NotSent, ApiStatusError or OutcomeUnknown if sending fails.
        """


class CommandSender(Sender, Protocol):
    """A sender that also runs commands."""

    def run_command(self, write: RunCommand) -> CommandResult:
        """Run a command that the proposal signs. Raises as `send` does."""


def serialize_write(write: OutgoingWrite) -> JsonValue:
    """Return the kind and every field of a write as JSON. It may hold secrets, and is only for a digest."""
    return [type(write).__name__, asdict(write, dict_factory=_encode_byte_fields)]


def stamp_repository_write(write: RepositoryWrite, digest: Digest) -> RepositoryWrite:
    """Return the write with the proposal's digest in the branch's name and in the pull request's text."""
    request = write.request
    if isinstance(request, ClosePullRequest):
        return write
    request = replace(request, branch=format_proposal_branch_name(digest, request.branch))
    if isinstance(request, OpenPullRequest):
        text = f"{request.text}\nSigned in Interlock as proposal `{digest}`. Interlock does not merge.\n"
        request = replace(request, text=text)
    return replace(write, request=request)


def compute_step_stamp(digest: Digest, number: int) -> Digest:
    """Return the stamp of one step of a change. It tells two writes to one object apart."""
    return compute_json_digest([digest, number])


def stamp_write_with_digest(write: Write, digest: Digest, current_object: Object) -> Write:
    """Return the write with the proposal's digest added as an annotation, or to a silence's comment.

    A created object and a debug container get their names from the digest. A deletion, an eviction, a command,
    the expiry of a silence and a pull request cannot carry this stamp, and are returned unchanged.
    """
    match write:
        case Patch(type="merge"):
            return replace(
                write,
                body=apply_merge_patch(
                    write.body, {"metadata": {"annotations": {PROPOSAL_ANNOTATION: digest}}}
                ),
            )
        case Patch():
            if write.type == "edit":
                # The edit may itself add the first annotation.
                current_object = predict_object_after_write(write, current_object) or {}
            return replace(
                write,
                body=[*_list_json_patch_operations(write), *_build_stamp_operations(digest, current_object)],
            )
        case Create():
            stamp_patch: JsonValue = {
                "metadata": {
                    "name": write.format_object_name(digest),
                    "annotations": {PROPOSAL_ANNOTATION: digest},
                }
            }
            body = apply_merge_patch(dict(write.body), stamp_patch)
            return replace(write, body=body if isinstance(body, dict) else {})
        case CreateSilence():
            comment = f"{write.body.get('comment', '')} [{PROPOSAL_ANNOTATION}={digest}]"
            return replace(write, body={**write.body, "comment": comment})
        case AddDebugContainer():
            return replace(write, container={**write.container, "name": format_debug_container_name(digest)})
        case _:
            return write


def send_cluster_write(write: Write, writer: ClusterWriter, resource_version: str) -> ResponseBody:
    """Send a write to a cluster and return the response.

    `resource_version` is the version that was read, and is used as the optimistic lock.

    Raises TypeError for a silence, a command or a pull request.
    """
    match write:
        case Patch():
            body, patch_type = write.body, write.type
            return writer.patch(write.kind, write.namespace, write.name, body, patch_type, resource_version)
        case Create():
            return writer.create(write.kind, write.namespace, write.body)
        case Delete():
            return writer.delete(
                write.kind, write.namespace, write.name, uid=write.uid, resource_version=resource_version
            )
        case Evict():
            return writer.evict(write.namespace, write.name, uid=write.uid, resource_version=resource_version)
        case AddDebugContainer():
            return writer.add_debug_container(write, resource_version)
        case RunCommand():
            raise TypeError("a command has no dry run, and only `SignedSender.run_command` sends it")
        case CreateSilence() | ExpireSilence():
            raise TypeError("a silence is no write to a cluster, and has no dry run")
        case PullRequestWrite():
            raise TypeError("a pull request is made in steps")
        case _:
            assert_never(write)


def predict_object_after_write(write: Write, before: Object) -> Mapping[str, JsonValue] | None:
    """Predict the object after a write, without asking a server.

    A patch is applied locally, and a creation gives its own body. Return None for any other write. Server
    defaults, admission and validation are not applied.
    """
    match write:
        case Patch(type="merge"):
            patched_object = apply_merge_patch(dict(before), write.body)
            return patched_object if isinstance(patched_object, dict) else None
        case Patch():
            patched_object = apply_json_patch(dict(before), _list_json_patch_operations(write))
            return patched_object if isinstance(patched_object, dict) else None
        case Create() | CreateSilence():
            return write.body
        case _:
            return None


def compute_write_diff(write: Write, before: Object, after: Object | None) -> Diff:
    """Return the diff that a write causes, in the form in which it is shown and signed."""
    match write:
        case Delete():
            # A pod's content is a copy of its controller's template, which stays.
            return build_deletion_diff(before, shows_content=write.kind != "pods")
        case Evict():
            return build_deletion_diff(before)
        case Create(has_exact_name=True):
            return diff_objects(None, after)
        case Create():
            # The real name ends in the digest, which is computed from this diff, so show a placeholder.
            displayed_object = apply_merge_patch(
                dict(after or {}), {"metadata": {"name": f"{write.stem}-(digest)"}}
            )
            return diff_objects(None, displayed_object if isinstance(displayed_object, dict) else {})
        case CreateSilence():
            return diff_objects(None, after)
        case ExpireSilence():
            return diff_objects(before, None)
        case _:
            return diff_objects(before, after)


def get_write_verb(write: Write) -> Verb:
    """Return the verb by which stored records identify this kind of write."""
    match write:
        case Patch():
            return "patch"
        case Create():
            return "create"
        case Delete():
            return "delete"
        case Evict():
            return "evict"
        case CreateSilence():
            return "silence"
        case ExpireSilence():
            return "expire"
        case PullRequestWrite():
            return "pull-request"
        case RunCommand() | AddDebugContainer():
            return "exec"
        case _:
            assert_never(write)


def _list_json_patch_operations(write: Patch) -> list[dict[str, JsonValue]]:
    return (
        [patch_operation for patch_operation in write.body if isinstance(patch_operation, dict)]
        if isinstance(write.body, list)
        else []
    )


def _build_stamp_operations(digest: Digest, current_object: Object) -> list[dict[str, JsonValue]]:
    existing_annotations = JsonView(current_object).get_value("metadata", "annotations")
    # A JSON patch can add a key only if its parent exists.
    parent_operations = (
        []
        if isinstance(existing_annotations, dict)
        else [build_json_patch_operation("add", ("metadata", "annotations"), {})]
    )
    return [
        *parent_operations,
        build_json_patch_operation("add", ("metadata", "annotations", PROPOSAL_ANNOTATION), digest),
    ]


def _encode_byte_fields(fields: list[tuple[str, JsonValue | bytes]]) -> dict[str, JsonValue]:
    return {name: value.hex() if isinstance(value, bytes) else value for name, value in fields}
