"""Add a runbook draft or a postmortem to a repository, as a pull request."""

from __future__ import annotations

import posixpath
from typing import Literal, override

from pydantic import Field

from interlock.approvals.contract.context import EMPTY_OBJECT, ActionContext, ObservedState
from interlock.approvals.contract.model import ActionArgs, Target, UndoRequest
from interlock.approvals.pull_requests.action import (
    PullRequestAction,
    require_committable_path,
    validate_pull_request_plan,
)
from interlock.approvals.pull_requests.plan import (
    PlannedFile,
    PullRequestPlan,
    extract_pull_request_plan,
    wrap_plan_as_observed_state,
)
from interlock.approvals.pull_requests.repositories import Splice, apply_splices
from interlock.core.clusters.object_diff import Diff, FieldChange
from interlock.core.errors import BadInput, NotFound
from interlock.core.formats.canonical_json import Digest, compute_json_digest

MAX_PAGE_LINES = 200
"""Maximum number of non-blank lines in a page.

The approval card shows no more lines of a diff than this, and approvers must see every line that they sign.
"""


class PageArgs(ActionArgs):
    """Arguments that give the kind, the file name and the text of the page."""

    kind: Literal["runbook", "postmortem"] = Field(
        description="runbook or postmortem; the settings say where each goes"
    )
    name: str = Field(pattern=r"^[a-z0-9][a-z0-9-]{0,79}$", description="the file's name, without `.md`")
    text: str = Field(
        min_length=1, max_length=30_000, description=f"the page in Markdown, {MAX_PAGE_LINES} lines at most"
    )


class AddPage(PullRequestAction[PageArgs]):
    """Add a runbook draft or a postmortem to its repository, as a pull request.

    The page is a new file. It is redacted, and the card shows every line of it.
    """

    name = "pull-request-page"
    title = "Add a page by a pull request"
    undo_description = "closing the pull request on its page"
    risks = ("low",)
    args = PageArgs

    @override
    def resolve_target(self, args: PageArgs) -> Target:
        return Target(args.cluster, f"{args.kind}s", "", args.name)

    @override
    def read_current_state(self, args: PageArgs, context: ActionContext) -> ObservedState:
        forges = context.forges
        destinations = [
            (candidate, location)
            for candidate in forges.repositories
            if (location := candidate.settings.documents.get(args.kind))
            and location.repository == candidate.name
        ]
        if len(destinations) != 1:
            raise BadInput(
                f"{len(destinations) or 'no'} folders are configured for a {args.kind}",
                hint=f"set approvals.forges.NAME.documents.{args.kind}, under one forge",
            )
        repository, location = destinations[0]
        page = "\n".join(forges.redact_for_publishing(args.text).splitlines()).strip("\n") + "\n"
        if not 0 < sum(1 for line in page.splitlines() if line.strip()) <= MAX_PAGE_LINES:
            raise BadInput(
                f"a page has 1 to {MAX_PAGE_LINES} lines of text", hint="shorten it, or commit it by hand"
            )
        base, path = (
            location.branch or repository.fetch_default_branch(),
            posixpath.join(location.folder, f"{args.name}.md"),
        )
        commit = repository.fetch_branch_head(base)
        if commit is None:
            raise NotFound(f"{repository.name} has no branch {base}")
        if repository.fetch_file(commit, path) is not None:
            raise BadInput(
                f"{repository.name} has {path} already", hint="choose another name: no page is overwritten"
            )
        require_committable_path(path)
        plan = PullRequestPlan(
            forge=repository.forge,
            repository=repository.name,
            base=base,
            title=f"Add the {args.kind} {args.name}",
            commit=commit,
            files=(PlannedFile(path, splices=(Splice(0, 0, page.encode().hex(), line=1),)),),
            text=f"A draft of a {args.kind}. Read it before you merge it.\n",
            warnings=(f"every reader of {repository.name} will see this page",),
            inputs=compute_json_digest({path: None}),  # it depends only on the absence of the file
        )
        return wrap_plan_as_observed_state(validate_pull_request_plan(plan, repository), EMPTY_OBJECT)

    @override
    def build_display_diff(self, args: PageArgs, observed: ObservedState) -> Diff:
        plan = extract_pull_request_plan(observed)
        lines = enumerate(apply_splices(b"", plan.files[0].splices).decode().splitlines(), start=1)
        return Diff(
            tuple(FieldChange((f"[{number}]",), None, line) for number, line in lines if line.strip())
        )

    @override
    def build_undo_request(self, args: PageArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        return UndoRequest(
            None, reason="close the pull request on its page, or remove the file after a merge"
        )


ACTIONS = (AddPage(),)
