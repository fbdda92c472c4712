"""Implements `interlock doctor`, which checks each thing that the product needs.

Each check is short, and a failed check is reported as a finding.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial

from interlock.agent.access.source_contract.interface import HealthCheck
from interlock.agent.access.source_contract.source import SourceServices
from interlock.agent.health import Health
from interlock.agent.llm.access import EXAMPLE_MODEL_NAME
from interlock.agent.llm.models import validate_model_configuration
from interlock.agent.setup.doctor.audiences import check_declared_audiences
from interlock.agent.setup.doctor.endings import check_ends
from interlock.agent.setup.doctor.forges import check_forge_health
from interlock.agent.setup.doctor.integrations import check_integrations
from interlock.agent.setup.doctor.open_places import check_open_places
from interlock.agent.setup.doctor.own_files import check_own_files
from interlock.agent.setup.doctor.pilot import check_pilot
from interlock.agent.setup.doctor.restrictions import check_restrictions
from interlock.agent.setup.doctor.sign_in import check_identity_provider
from interlock.agent.setup.doctor.starting_policy import (
    check_night_rule,
    check_press_rule,
    check_starting_policy,
    check_team_rights,
)
from interlock.agent.setup.doctor.stored_results import (
    BROKEN_CHAIN_HINT,
    CHECKPOINT_HINT,
    check_last_backup,
    check_last_verification,
    describe_seal,
)
from interlock.agent.setup.doctor.unredacted_search import check_unredacted_search
from interlock.approvals.client.presence import describe_absent_service
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.audit.review import verify_audit_log
from interlock.core.audit.settings import AuditSettings
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, InterlockError, StoreAway, StoreFailed
from interlock.core.evidence.gaps import format_unread
from interlock.core.identity.links import MISSING_ADDRESS_HINT, IdentityLinks
from interlock.core.identity.people import IdentityMap
from interlock.core.identity.settings import IdentitySettings
from interlock.core.policy.settings import PolicySettings
from interlock.core.process import describe_confinement, sandbox_problem
from interlock.core.process.confined_python import find_confinement_problem
from interlock.core.process.remedies import LANDLOCK_REMEDY, suggest_sandbox_remedy
from interlock.core.settings import Settings
from interlock.core.store.key_value import probe_writes
from interlock.core.store.settings import StoreSettings
from interlock.tools.iac.terraform.settings import TerraformSettings
from interlock.tools.knowledge.settings import KnowledgeSettings

MAX_RECORDS_VERIFIED_FOR_PAGE = 5_000


def run_health_checks(
    runtime: SourceServices,
    *,
    policy_error: InterlockError | None = None,
    ask_models: bool = False,
    is_demo: bool = False,
    is_for_page: bool = False,
) -> list[Health]:
    """Run all health checks and return the findings, in the order in which a question needs the components.

    `policy_error` is the reason why no policy is in force. If it is set, the checks that the policy governs
    are skipped. `ask_models` makes two small calls to each language model, which cost money. The demo has no
    settings to mend, and its roles stand in for a login. A page gets the periodic verification of a long audit log.
    """
    policy_governed_checks: dict[str, HealthCheck] = {}
    for source in runtime.sources:
        try:
            policy_governed_checks |= source.list_health_checks()
        except InterlockError:  # the settings check reports this error
            continue
    policy_governed_checks["changes"] = partial(_check_approvals_setup, runtime, is_demo=is_demo)
    checks: dict[str, HealthCheck] = {
        "settings": partial(_check_settings, runtime, is_demo=is_demo),
        "files": partial(check_own_files, runtime.settings),
        "integrations": partial(_check_integrations, runtime),
        "store": partial(_check_store_and_audit_log, runtime, is_for_page=is_for_page),
        "model": partial(_check_all_models, runtime, send_probe=ask_models, is_demo=is_demo),
        "identity provider": partial(check_identity_provider, runtime),
        **policy_governed_checks,
        "restrictions": partial(_check_restrictions, runtime, has_policy=not policy_error),
        "redaction": partial(_check_redaction, runtime),
        "alerts": partial(_check_alert_handling, runtime),
        "embedder": partial(_check_embedding_model, runtime),
        "sandbox": partial(_iter_sandbox_findings, runtime),
    }
    findings = (
        [Health("policy", "fail", policy_error.message, policy_error.hint or "")] if policy_error else []
    )
    for name, check in checks.items():
        if policy_error and name in policy_governed_checks:
            findings.append(Health(name, "warn", format_unread("no policy is in force")))
        else:
            findings += _run_health_check(name, check)
    if is_demo:
        findings = [_adapt_index_finding_to_demo(finding) for finding in findings]
    redact = runtime.redactor.clean_text
    return [
        replace(finding, detail=redact(finding.detail), hint=redact(finding.hint)) for finding in findings
    ]


def _adapt_index_finding_to_demo(finding: Health) -> Health:
    """Drop the advice to build the index, because that command would index the user's own sources."""
    if (finding.name, finding.state) != ("index", "warn"):
        return finding
    return replace(finding, hint="the demo searches by words where vectors are missing")


def _run_health_check(name: str, check: HealthCheck) -> Iterator[Health]:
    try:
        yield from check()
    except InterlockError as error:
        yield Health(name, "fail", error.message, error.hint or "", cause=type(error).__name__)


def _check_restrictions(runtime: SourceServices, *, has_policy: bool) -> Iterator[Health]:
    if runtime.replay or not has_policy:
        return
    with suppress(BadInput):  # the settings check reports this error
        yield from check_restrictions(runtime)
        yield from check_declared_audiences(runtime)


def _check_integrations(runtime: SourceServices) -> Iterator[Health]:
    if not runtime.demo:
        yield from check_integrations(runtime.settings)


def _check_redaction(runtime: SourceServices) -> Iterator[Health]:
    if runtime.replay:
        return
    with suppress(InterlockError):  # the settings check reports this error
        yield from check_unredacted_search(runtime.settings)


def _check_settings(runtime: SourceServices, *, is_demo: bool) -> Iterator[Health]:
    settings = runtime.settings
    settings.validate_all_sections()
    origin = "the demo's own; none of yours are read" if is_demo else "no file; defaults and environment"
    yield Health("settings", "ok", ", ".join(settings.list_files()) or origin)


def _check_store_and_audit_log(runtime: SourceServices, *, is_for_page: bool) -> Iterator[Health]:
    if runtime.store_problem:
        yield Health("store", "fail", runtime.store_problem, _suggest_store_remedy(runtime.settings))
        return
    try:
        probe_writes(runtime.store, SystemClock().now())
    except StoreAway as error:
        yield Health("store", "fail", error.message, "check that the server runs and accepts store.url")
        return
    except StoreFailed as error:
        yield Health("store", "fail", f"it refuses writes: {error.message}", error.hint or "")
    else:
        yield Health("store", "ok", str(runtime.store.engine.url.render_as_string(hide_password=True)))
    yield from check_last_backup(runtime.store, SystemClock().now())
    if is_for_page and runtime.audit.size() > MAX_RECORDS_VERIFIED_FOR_PAGE:
        yield from check_last_verification(runtime.audit, SystemClock().now())
    else:
        yield from _check_whole_audit_log(runtime)


def _check_whole_audit_log(runtime: SourceServices) -> Iterator[Health]:
    verification, problems = verify_audit_log(
        runtime.audit, runtime.settings.get_section(AuditSettings), runtime.state_dir
    )
    if not verification.intact:
        yield Health("record", "fail", verification.problem, BROKEN_CHAIN_HINT)
        return
    seal_status = describe_seal(verification.sealed)
    yield Health("record", "ok", f"{verification.records} records, the chain is intact, {seal_status}")
    for problem in problems:
        yield Health("record", "warn", problem, CHECKPOINT_HINT)


def _suggest_store_remedy(settings: Settings) -> str:
    if settings.get_section(StoreSettings).url.startswith("postgres"):
        return (
            "answers work, but nothing is stored; check that the server runs and accepts store.url. "
            "For a slow server, add connect_timeout=SECONDS to that URL"
        )
    return "answers work, but nothing is stored; check the state directory and store.url"


def _check_all_models(runtime: SourceServices, *, send_probe: bool, is_demo: bool) -> Iterator[Health]:
    limits = runtime.limits
    if not limits.model:
        remedy = "add --model" if is_demo else "set INTERLOCK_MODEL"
        hint = f"{remedy}, for example {EXAMPLE_MODEL_NAME}, or go on without"
        yield Health("model", "ok", "built-in; no language model is configured", hint)
        return
    model_names = tuple(dict.fromkeys(filter(None, (limits.model, *limits.fallbacks, limits.check_model))))
    for name in model_names:
        yield from _run_health_check(
            "model", partial(_check_single_model, runtime, name=name, send_probe=send_probe)
        )
    for name in sorted(limits.models.keys() - {*model_names}):
        hint = "an entry is named like agent.model or one of agent.fallbacks; others serve only /model in the terminal"
        yield Health("model", "warn", f"the entry {name} of agent.models is not used", hint)


def _check_single_model(runtime: SourceServices, *, name: str, send_probe: bool) -> Iterator[Health]:
    validate_model_configuration(name, runtime.limits, runtime.environment)
    if not send_probe:
        yield Health("model", "ok", f"{name} can be asked (it was not)")
        return
    from interlock.agent.setup.doctor.model_probe import check_model_health

    yield check_model_health(runtime, name)


def _check_approvals_setup(runtime: SourceServices, *, is_demo: bool) -> Iterator[Health]:
    settings = runtime.settings
    approvals_settings = settings.get_section(ApprovalsSettings)
    approvals = runtime.approvals
    if approvals is None:
        yield Health(
            "changes", "ok", "off: nothing can be requested", "set approvals.enabled to take requests"
        )
        return
    if runtime.store_problem:
        yield Health("changes", "fail", "all are refused until the database works", "see the check `store`")
        return
    if halt_reason := approvals.change_client.read_halt_reason():
        hint = "interlock resume --demo" if is_demo else "interlock resume, by somebody who may decide"
        yield Health("changes", "warn", f"halted: {halt_reason}", hint)
    yield from check_ends(approvals.change_store)
    if is_demo:
        yield Health("changes", "ok", "executed on the recording; the demo's two roles stand in for a login")
        return
    yield from _check_approver_settings(settings, approvals_settings)
    if settings.get_section(PolicySettings).access.approve and not approvals_settings.solo:
        yield from _check_signin_addresses(runtime)
    if approvals_settings.split:
        yield _check_approvals_service(runtime)
    elif approvals_settings.clusters or runtime.replay:
        cluster_list = (
            ", ".join(approvals_settings.clusters) or "no cluster: a replay, on which nothing is executed"
        )
        yield Health("changes", "ok", f"requests, decisions and executions, on {cluster_list}")
    else:
        yield Health("changes", "warn", "no cluster may be changed", "name one in approvals.clusters")
    yield from check_pilot(approvals_settings)
    yield from check_open_places(runtime)
    yield from check_press_rule(settings)
    yield from check_starting_policy(settings)
    yield from check_team_rights(settings)
    yield from check_night_rule(settings)
    yield from check_forge_health(runtime)
    yield from _check_declared_requests(settings, approvals_settings)


def _check_approvals_service(runtime: SourceServices) -> Health:
    if absence := describe_absent_service(runtime.store, SystemClock().now()):
        return Health(
            "changes", "fail", absence, "start `interlock approvals` on this database, or read its log"
        )
    return Health("changes", "ok", "this process only takes requests, and the approvals service is running")


def _check_declared_requests(settings: Settings, approvals_settings: ApprovalsSettings) -> Iterator[Health]:
    from interlock.agent.access.backends.request_reads import list_source_rules

    for name, task_settings in sorted(approvals_settings.tasks.items()):
        if task_settings.request is None:
            continue
        try:
            approvals_settings.task_catalogue.load_task(name)
            list_source_rules(settings, task_settings.request.source)
        except InterlockError as error:
            yield Health("changes", "fail", error.message, error.hint or f"see {name} in approvals.tasks")
        else:
            yield Health("changes", "ok", f"the request {name} is valid; its server was not asked")


def _check_alert_handling(runtime: SourceServices) -> Iterator[Health]:
    from interlock.agent.incidents.health import check_alerting_health

    if not runtime.store_problem:
        yield from check_alerting_health(runtime)


def _check_approver_settings(settings: Settings, approvals_settings: ApprovalsSettings) -> Iterator[Health]:
    """Yield a warning for solo mode, or for each missing setting that people need in order to decide on
    changes.
    """
    if approvals_settings.solo:
        yield Health(
            "changes",
            "warn",
            "solo: one person may approve what they asked for",
            "turn off approvals.solo, except on test clusters",
        )
        return
    identity_settings = settings.get_section(IdentitySettings)
    policy_settings = settings.get_section(PolicySettings)
    if policy_settings.bundle is None and not policy_settings.access.approve:
        hint = "set policy.access.approve, or policy.bundle"
        yield Health("changes", "warn", "no policy names who may request and decide", hint)
    if identity_settings.oidc is None and not approvals_settings.split:
        yield Health("changes", "warn", "nobody can sign in to decide", "set identity.oidc")
    if not identity_settings.people and not policy_settings.access.approve:
        message = "nobody is mapped in identity.people: nobody can ask or decide"
        yield Health("changes", "warn", message, "name people and their ids there")
    if not approvals_settings.url:
        message = "approvals.url is not set: cards carry no link to the page"
        yield Health("changes", "warn", message, "set it to where people decide, as browsers see it")


def _check_signin_addresses(runtime: SourceServices) -> Iterator[Health]:

    people = IdentityMap(runtime.settings.get_section(IdentitySettings).people)
    for problem in IdentityLinks(runtime.store, SystemClock(), people).describe_missing_addresses():
        yield Health("changes", "warn", problem, MISSING_ADDRESS_HINT)


def _check_embedding_model(runtime: SourceServices) -> Iterator[Health]:
    """Check the embedding model.

    A local model is verified byte by byte. A hosted model is not called, because that costs money.
    """
    from interlock.index.embedding.local import LocalEmbedder, verify_model_files

    search_methods, missing_reason = runtime.knowledge.ways()
    embedder = search_methods.embedder
    if embedder is None:
        reason, _, hint = missing_reason.partition(": ")
        yield Health(
            "embedder", "warn" if missing_reason else "ok", f"words alone: {reason or 'none is wanted'}", hint
        )
        return
    if isinstance(embedder, LocalEmbedder):
        verify_model_files(embedder.folder)
    verification_note = "its files are intact" if isinstance(embedder, LocalEmbedder) else "it was not asked"
    yield Health("embedder", "ok", f"{embedder.id}: {verification_note}")


def _iter_sandbox_findings(runtime: SourceServices) -> Iterator[Health]:
    yield check_sandbox_health(runtime.settings)
    yield check_python_confinement()


def check_python_confinement() -> Health:
    """Start Python in the sandbox, which can fail where other programs run."""
    problem = find_confinement_problem()
    if not problem:
        return Health("sql", "ok", f"its Python process starts under {describe_confinement()}")
    hint = "install Interlock with the system's Python, in a folder that every user can read"
    if sandbox_problem(only_reads=True):
        hint = "see the check `sandbox`"
    return Health("sql", "warn", f"{problem}: SQL is refused, and drafts are parsed without a sandbox", hint)


def is_sandbox_required(settings: Settings) -> bool:
    """Return whether the settings contain Git sources, or Terraform workspaces that Interlock plans itself."""
    sources = settings.get_section(KnowledgeSettings).sources
    return any(source.git for source in sources) or _has_planned_workspaces(settings)


def _has_planned_workspaces(settings: Settings) -> bool:
    workspaces = settings.get_section(TerraformSettings).workspaces
    return not all(workspace.is_planned_by_pipeline for workspace in workspaces.values())


def check_sandbox_health(settings: Settings) -> Health:
    """Check whether programs can run in a sandbox.

    If they cannot, the finding lists the disabled features and the workarounds. A pod that can only confine the
    renderers is healthy if the settings need nothing else.
    """
    problem = sandbox_problem()
    if not problem:
        detail = f"programs that read other people's files run in isolation, under {describe_confinement()}"
        return Health("sandbox", "ok", detail)
    can_render = not sandbox_problem(only_reads=True)
    is_in_pod = "KUBERNETES_SERVICE_HOST" in os.environ
    if can_render and is_in_pod and not is_sandbox_required(settings):
        return Health(
            "sandbox",
            "ok",
            "Landlock and seccomp confine Helm and Kustomize; the history of code is not read in this pod",
        )
    refused_features = (
        "history of code is"
        if can_render
        else "history of code and rendering of charts and kustomizations are"
    )
    consequences = [f"{problem}: {refused_features} refused"]
    workarounds = [suggest_sandbox_remedy(problem)]
    if is_in_pod:
        workarounds = [f"on the nodes, {LANDLOCK_REMEDY}", "or allow user namespaces in the pod"]
    if any(source.git for source in settings.get_section(KnowledgeSettings).sources):
        consequences.append("Git sources are not fetched")
        workarounds.append("or let git-sync fill a folder, and name it under knowledge.folders")
    terraform_settings = settings.get_section(TerraformSettings)
    if terraform_settings.planner.url:
        if any(workspace.network for workspace in terraform_settings.workspaces.values()):
            consequences.append("plans with a network are refused, because their Git ref cannot be checked")
    elif _has_planned_workspaces(settings):
        consequences.append("Terraform plans are off")
        workarounds.append(
            "or let your pipeline post or save the plan: posted_by or plan in terraform.workspaces.NAME"
        )
    return Health("sandbox", "warn", "; ".join(consequences), "; ".join(workarounds))
