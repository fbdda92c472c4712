"""The route `POST /api/v1/plans/WORKSPACE`, to which a pipeline uploads its Terraform plan.

Threat: a plan contains secrets in plain text, and a forged plan would mislead reviewers.

Mechanism: the caller needs a token with the scope `plans` and must be a principal that the workspace names.
Both are checked before the body is read. The plan is reviewed in memory.

Guarantee: only the redacted review and an outline without secrets are stored, in the same transaction as their audit record.
"""

from __future__ import annotations

import asyncio
import gzip
import io
import zlib
from pathlib import Path

from fastapi import APIRouter, Request, Response
from fastapi.responses import JSONResponse
from pydantic import JsonValue, ValidationError
from starlette.concurrency import run_in_threadpool
from starlette.requests import ClientDisconnect

from interlock.agent.runtime import Runtime
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.text.wording import parse_time_or_none
from interlock.surfaces.auth.authn import Authenticator, Caller
from interlock.surfaces.auth.security_middleware import MAX_PLAN_BYTES, PLANS_PATH
from interlock.tools.iac.terraform.plan.document import PlanDocument, read_plan
from interlock.tools.iac.terraform.plan.outline import list_plan_outlines
from interlock.tools.iac.terraform.review.model import Review
from interlock.tools.iac.terraform.review.posted_plans import PlanOrigin, PostedPlan, store_posted_plan
from interlock.tools.iac.terraform.settings import TerraformSettings

PLANS_SCOPE = "plans"


class PlansApi:
    """The route for plan uploads.

    It parses one plan at a time, because a parsed plan takes about ten times its size in memory.
    """

    def __init__(self, runtime: Runtime, authenticator: Authenticator) -> None:
        self._runtime = runtime
        self._authenticator = authenticator
        self._settings = runtime.settings.get_section(TerraformSettings)
        self._review_lock = asyncio.Lock()

    def build_router(self) -> APIRouter:
        """Build the router for plan uploads."""
        routes = APIRouter()

        @routes.post(
            f"{PLANS_PATH}{{workspace}}", summary="Post the JSON of a Terraform plan", status_code=201
        )
        async def post(
            workspace: str, request: Request, repository: str = "", commit: str = "", pull_request: str = ""
        ) -> Response:
            caller = await run_in_threadpool(self._authenticator.authenticate_request, request)
            self._require_upload_permission(caller, workspace)
            origin = _parse_plan_origin(repository, commit, pull_request)
            try:
                body = await request.body()
            except (
                ClientDisconnect
            ):  # the client disconnected, or the body was too large and the middleware responds
                return Response(status_code=413)
            async with self._review_lock:
                return await run_in_threadpool(self._review_and_store_plan, body, workspace, origin, caller)

        return routes

    def _require_upload_permission(self, caller: Caller, workspace: str) -> None:
        if not caller.has_scope(PLANS_SCOPE):
            raise PolicyDenied(f"this token is not good for {PLANS_SCOPE}", rule="token-scope")
        workspace_settings = self._settings.workspaces.get(workspace)
        if workspace_settings is None or caller.principal.id not in workspace_settings.posted_by:
            raise PolicyDenied(
                f"{caller.principal.id} may not post plans of this workspace",
                rule="posted-by",
                hint="name it in terraform.workspaces.NAME.posted_by",
            )

    def _review_and_store_plan(
        self, body: bytes, workspace: str, origin: PlanOrigin, caller: Caller
    ) -> Response:
        from interlock.tools.iac.terraform.review.team_rules import hash_team_rules

        runtime, now = self._runtime, SystemClock().now()
        document = read_plan(io.BytesIO(_decompress_if_gzip(body)), "the body")
        review = self._build_redacted_review(document, workspace)
        # A plan dated in the future would never be replaced.
        plan = PostedPlan(
            origin=origin,
            planned_at=min(parse_time_or_none(review.created) or now, now),
            review=review,
            posted_by=caller.principal.id,
            outlines=list_plan_outlines(document),
            rules_digest=hash_team_rules(Path(self._settings.rules)) if self._settings.rules else "",
        )
        with runtime.store.write() as connection:
            was_stored = store_posted_plan(connection, workspace, plan, now)
            plan_fields: dict[str, JsonValue] = {
                "workspace": workspace,
                **origin.model_dump(),
                "digest": review.digest,
                "verdict": review.verdict,
                "kept": was_stored,
            }
            record = runtime.audit.append_in(
                connection, "plan.posted", {"by": caller.principal.id, **plan_fields}
            )
        runtime.audit.written(record)
        return JSONResponse({**plan_fields, "summary": review.summary}, 201 if was_stored else 200)

    def _build_redacted_review(self, document: PlanDocument, workspace: str) -> Review:
        """Review a plan and redact the review.

        The workspace's code is not used, because it may be from another commit. The findings that the team
        has accepted for the workspace still count as accepted.
        """
        from interlock.tools.iac.terraform.review.acceptance import find_acceptance_file
        from interlock.tools.iac.terraform.review.assemble import review_plan

        code_dir, rules_dir = self._settings.workspaces[workspace].path, self._settings.rules
        with self._runtime.redactor.share_markers():
            plan_review = review_plan(
                document,
                None,
                rules_folder=Path(rules_dir) if rules_dir else None,
                acceptance_path=find_acceptance_file(Path(code_dir)) if code_dir else None,
            )
        redacted_json, _ = self._runtime.redactor.clean_value(plan_review.model_dump(mode="json"))
        return Review.model_validate(redacted_json).hash_shown_content()


def _parse_plan_origin(repository: str, commit: str, pull_request: str) -> PlanOrigin:
    """Parse the query parameters that say where a plan comes from.

    An empty `pull_request` means the main branch, because a pipeline's variable is empty there.
    """
    try:
        return PlanOrigin.model_validate(
            {"repository": repository, "commit": commit.lower(), "pull_request": pull_request or 0}
        )
    except ValidationError as error:
        raise BadInput(
            f"the parameter {error.errors()[0]['loc'][0]} cannot be read",
            hint="repository=OWNER/NAME&commit=SHA&pull_request=NUMBER",
        ) from None


def _decompress_if_gzip(body: bytes) -> bytes:
    if not body.startswith(b"\x1f\x8b"):
        return body
    try:
        plan = gzip.GzipFile(fileobj=io.BytesIO(body)).read(MAX_PLAN_BYTES + 1)
    except OSError, EOFError, zlib.error:
        raise BadInput("the body is gzip that is cut or damaged") from None
    if len(plan) > MAX_PLAN_BYTES:
        raise BadInput(
            f"the plan has more than {MAX_PLAN_BYTES:,} bytes",
            hint="review it in the pipeline: interlock review plan.json",
        )
    return plan
