"""The timeline beside Argo CD: Flux, an image's commit, failed runs, and what was signed here."""

from __future__ import annotations

from contextlib import ExitStack, closing
from dataclasses import replace
from datetime import UTC, datetime

import pytest

from evals.runner import answered
from interlock.agent.access.visibility.audience import can_see_answer
from interlock.agent.runtime import open_runtime
from interlock.approvals.gate.decisions import Approver
from interlock.core.clock import FixedClock
from interlock.core.identity import Principal
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.settings import Settings
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from tests.fakes import platforms as fakes
from tests.fakes.changing import ANA, ARGS, BO, DEE, bundle, sections
from tests.fakes.changing_kube import changing_kube
from tests.fakes.http_service import Reply, served
from tests.support.database.migrated import migrated
from tests.support.stored_answers import build_stored_answer
from tests.tools.analysis.diagnose.dump import NOW, Dump, ago, waiting

pytestmark = pytest.mark.system

OLD, NEW, BUILT = "0a" * 20, "1b" * 20, "2c" * 20


@pytest.fixture
def opened(tmp_path):
    """Opens Interlock on a cluster, at its time, with a stand-in for each kind."""
    with ExitStack() as stack:

        def open_on(dump, **stand_ins):
            own = {"github": {"repositories": ["acme/gitops"]}}
            sources = {
                kind: {"kind": kind, "url": stack.enter_context(served(each)), **own.get(kind, {})}
                for kind, each in stand_ins.items()
            }
            cluster = stack.enter_context(create_replay_server(Replay.load(dump.write(tmp_path / "replay"))))
            runtime = open_runtime(
                Settings({"platforms": {"sources": sources}}), principal=Principal("local:tester"), cluster_url=cluster.url,
                state_dir=migrated(tmp_path / "state"), cache_dir=tmp_path / "cache", environment={},
            )  # fmt: skip
            return stack.enter_context(closing(replace(stack.enter_context(runtime), clock=FixedClock(NOW))))

        yield open_on


def crashing(controller=""):
    """A release 20 minutes ago, whose tag names a commit, crashes. `controller` is the one of Flux that applied it."""
    dump, image = (
        Dump().node("node-a").recorded("ml", "events", "configmaps"),
        f"registry.test/scoring:sha-{BUILT[:7]}",
    )
    labels = {
        f"{controller}.toolkit.fluxcd.io/name": "apps",
        f"{controller}.toolkit.fluxcd.io/namespace": "flux-system",
    }
    deployment = dump.deployment("scoring", "ml", 1, 0, image)
    deployment["metadata"]["labels"] = labels if controller else {}
    dump.replicaset("scoring", "ml", "6d4f8b7c9", 1, 0, 4320, {})
    dump.replicaset("scoring", "ml", "7c5d9f8b6", 2, 1, 20, {"image": image})
    ended = {"terminated": {"reason": "Error", "exitCode": 1, "startedAt": ago(2), "finishedAt": ago(1)}}
    dump.pod(
        "scoring-7c5d9f8b6-k2x7p",
        "ml",
        "scoring",
        "7c5d9f8b6",
        image=image,
        age=20,
        restarts=6,
        last=ended,
        state=waiting("CrashLoopBackOff"),
    )
    return dump


def github():
    def commit(sha, pull, patch):
        return {
            "sha": sha,
            "pull": pull,
            "path": "apps/kustomization.yaml",
            "patch": patch,
            "commit": {"message": "Release"},
        }

    first, release = commit(OLD, 1, ""), commit(NEW, 7, f"+  newTag: sha-{BUILT[:7]}")
    return fakes.github(2, {OLD: [first], NEW: [release, first], BUILT[:7]: [commit(BUILT, 9, "")]})


def kustomization(dump, *, applied=19.9, **spec):
    """As the documentation of Flux 2.7 shows it: the newest entry is first, and bears the time of its end."""
    history = [
        {"firstReconciled": ago(age), "lastReconciledDuration": "12.5s", "totalReconciliations": 1,
         "lastReconciledStatus": "ReconciliationSucceeded", "metadata": {"revision": f"main@sha1:{sha}"}}
        for sha, age in ((NEW, applied), (OLD, 4320))
    ]  # fmt: skip
    spec = {"path": "./apps", "sourceRef": {"kind": "GitRepository", "name": "gitops"}, **spec}
    status = {"history": history, "conditions": [{"type": "Ready", "status": "True"}]}
    body = {"apiVersion": "kustomize.toolkit.fluxcd.io/v1", "spec": spec, "status": status}
    dump.add("Kustomization", "kustomizations.kustomize.toolkit.fluxcd.io", "apps", "flux-system", body)
    source = {
        "apiVersion": "source.toolkit.fluxcd.io/v1",
        "spec": {"url": "ssh://git@github.com/acme/gitops"},
    }
    dump.add("GitRepository", "gitrepositories.source.toolkit.fluxcd.io", "gitops", "flux-system", source)
    return dump


def changes(runtime):
    return runtime.call_tool("recent_changes", {"name": "scoring", "minutes": 120}).full_text


def test_a_kustomization_leads_to_the_pull_request_and_a_tag_to_the_commit_of_its_image(opened):
    runtime = opened(kustomization(crashing("kustomize")), github=github())
    assert (
        "pull request 7 (commit 1b1b1b1b1b), merged by release"
        in answered(runtime, "why does scoring fail?")["brief"]
    )
    text = changes(runtime)
    assert "Flux deployed commit 1b1b1b1b1b of Kustomization flux-system/apps" in text
    assert (
        "the image's tag names github: commit 2c2c2c2c2c" in text
        and "pull request 9" in text
        and "run 8 failed" in text
    )


def test_a_rollout_outside_a_reconciliation_is_not_blamed_on_it(opened):
    text = changes(opened(kustomization(crashing("kustomize"), applied=10), github=github()))
    assert "rolled out revision 2" in text and "Flux" not in text and "pull request 7" not in text


def test_a_helm_release_of_flux_names_its_chart_and_its_failure(opened):
    dump = crashing("helm")
    history = [
        {"name": "scoring", "namespace": "ml", "version": number, "status": status, "chartName": "scoring", "chartVersion": chart, "lastDeployed": ago(age)}
        for number, status, chart, age in ((5, "failed", "2.0.0", 20.1), (4, "deployed", "1.9.0", 4320))
    ]  # fmt: skip
    conditions = [
        {"type": kind, "status": status, "message": "Helm upgrade failed: timed out"}
        for kind, status in (("Released", "False"), ("Stalled", "True"))
    ]
    body = {
        "apiVersion": "helm.toolkit.fluxcd.io/v2",
        "spec": {"values": {"key": "Zq9Canary"}},
        "status": {"history": history, "conditions": conditions},
    }
    dump.add("HelmRelease", "helmreleases.helm.toolkit.fluxcd.io", "apps", "flux-system", body)
    runtime = opened(dump)
    text = changes(runtime) + runtime.call_tool("platform_endpoints", {}).full_text
    assert (
        "\n  Flux could not deploy revision 5, chart scoring 2.0.0 of HelmRelease flux-system/apps: Helm upgrade failed"
        in text
    )
    assert "flux-system/apps failed, serves 1.9.0" in text and "Canary" not in text


def stale(setting):
    spec = {"env": [{"name": "PRICES_FROM", "value": setting}]}
    dump = Dump().node("node-a").recorded("ml", "events", "configmaps")
    dump.deployment("scoring", "ml", 1, **spec)
    dump.pod("scoring-6d4f8b7c9-k2x7p", "ml", "scoring", "6d4f8b7c9", spec=spec)
    warnings = (
        (minutes, "WARN serving stale prices: last import 26 hours ago") for minutes in range(30, 0, -2)
    )
    return dump.log("ml", "scoring-6d4f8b7c9-k2x7p", (60, "INFO scored 200 payments"), *warnings)


def airflow(*runs):
    listed = [
        {
            "dag_id": "nightly_prices",
            "dag_run_id": f"run{age}",
            "state": state,
            "start_date": ago(age + 5),
            "end_date": ago(age),
        }
        for state, age in runs
    ]
    return fakes.StandIn({
        "GET /api/v2/importErrors": ("limit offset", lambda _: Reply.of({"import_errors": [], "total_entries": 0})),
        "GET /api/v2/dags": ("limit offset exclude_stale", lambda _: Reply.of({"dags": [{"dag_id": "nightly_prices"}], "total_entries": 1})),
        "GET /api/v2/dags/nightly_prices/dagRuns": ("limit offset order_by updated_at_gte", lambda _: Reply.of({"dag_runs": listed, "total_entries": len(listed)})),
    })  # fmt: skip


def test_a_failed_run_is_in_the_timeline_and_is_not_called_the_cause(opened):
    runs = airflow(("failed", 600), ("success", 2040))
    runtime = opened(stale("s3://lake/nightly_prices/latest"), airflow=runs)
    timeline = runtime.call_tool("recent_changes", {"name": "scoring", "minutes": 720}).full_text
    assert "nightly_prices run run600 failed" in timeline and "(the cause, by the diagnosis)" not in timeline


def test_a_change_that_was_signed_here_is_in_the_timeline_of_those_who_may_read_changes(tmp_path):
    rule = f'@id("no-changes") forbid(principal == Interlock::Person::"{DEE}", action, resource) when {{ context has tool && context.tool == "proposals" }};'
    with (
        changing_kube() as kube,
        open_runtime(
            Settings(sections(kube.url, bundle(tmp_path / "policy", extra=rule))), principal=Principal(ANA),
            state_dir=migrated(tmp_path / "state"), cache_dir=tmp_path / "cache", environment={},
        ) as runtime,
    ):  # fmt: skip
        approvals, asked = runtime.approvals, {"name": "web", "namespace": "shop"}
        change = approvals.change_client.request_change(Principal(ANA), "annotate", dict(ARGS), reason="r")
        assert change.id not in runtime.call_tool("recent_changes", asked).full_text, (
            "a request changes nothing"
        )
        approver = Approver(
            ResolvedPrincipal(Principal(BO), known=True, alias="oidc:bo"), datetime.now(UTC), "", "web"
        )
        approvals.workflow.submit_decision(approver, change.id, change.digest, "approve", "fine")
        approvals.executor.execute_change(change.id)
        evidence = runtime.call_tool("recent_changes", asked)
        assert (
            f"signed in Interlock: annotate {change.id} SUCCEEDED, requested by {ANA}, approved by {BO}"
            in evidence.full_text
        )
        assert change.id not in runtime.calls(Principal(DEE), "").call_tool("recent_changes", asked).full_text
        answer = build_stored_answer(
            {
                "evidence": [
                    {
                        "tool": "recent_changes",
                        "locators": [each.model_dump(mode="json") for each in evidence.locators],
                    }
                ]
            }
        )
        assert can_see_answer(runtime, Principal(BO), answer) and not can_see_answer(
            runtime, Principal(DEE), answer
        )
