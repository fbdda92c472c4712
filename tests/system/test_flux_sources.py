"""Rendering, edits, the timeline and merges agree on a deployment, whichever kind of source Flux takes it from."""

import random
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest
import yaml

from interlock.agent.intake.watches import FollowedMerge, Subscriber, Watch
from interlock.agent.watches.merges.status import ReadMergeStatus
from interlock.agent.watches.merges.verdict import check_merge
from interlock.core.clusters.gitops_site import GitOpsSite
from interlock.core.clusters.objects import build_ref
from interlock.tools.analysis.changes.applications import ApplicationReader
from interlock.tools.iac.edits.fields import EditRefused
from interlock.tools.iac.edits.tracing import build_edit_job_for_object
from tests.fakes.memory_kube import ANA, open_runtime_with
from tests.fakes.small_cluster import ago
from tests.support.memory_upstream import compare_replacement, compare_trees
from tests.support.merges import DEPLOYMENT, PATH, REPOSITORY, open_merge_world
from tests.support.rendering import programs  # noqa: F401

pytestmark = pytest.mark.system
DIGEST = f"latest@sha256:{'a' * 64}"
OWNER_LABELS = {"kustomize.toolkit.fluxcd.io/name": "shop", "kustomize.toolkit.fluxcd.io/namespace": "cd"}
SEEDS = range(3)


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    with open_merge_world(tmp_path_factory.mktemp("merges")) as merge_world:
        yield merge_world


def build_route(seed):
    """Return the spec of a Kustomization for apps/shop, and its generators. Without a seed, it reads Git."""
    if seed is None:
        return {"path": "./apps/shop", "sourceRef": {"kind": "GitRepository", "name": "main"}}, []
    generator = random.Random(seed)
    pattern, inner_path = [("apps/**", "shop"), ("apps/shop/**", ""), ("apps/", "apps/shop")][seed % 3]
    destination = generator.choice(["", "site/", "a/b/"])
    copies = [{"from": f"@git/{pattern}", "to": f"@artifact/{destination}"}]
    sources = [
        {"alias": "git", "kind": "GitRepository", "name": "main"},
        {"alias": "other", "kind": "OCIRepository", "name": "main"},
    ]
    artifacts = [
        {"name": "apps", "originRevision": "@git", "copy": copies},
        {"name": "other", "copy": [{"from": "@other/**", "to": "@artifact/"}]},
    ]
    generator.shuffle(sources)
    generator.shuffle(artifacts)
    spec = {"path": f"./{destination}{inner_path}", "sourceRef": {"kind": "ExternalArtifact", "name": "apps"}}
    metadata = {"name": "split", "namespace": "cd"}
    document = {"apiVersion": "source.extensions.fluxcd.io/v1beta1", "kind": "ArtifactGenerator"}
    return spec, [document | {"metadata": metadata, "spec": {"sources": sources, "artifacts": artifacts}}]


def build_unknown_route(cause):
    spec, generators = build_route(0)
    artifacts = generators[0]["spec"]["artifacts"]
    if cause == "kind":
        spec["sourceRef"]["kind"] = "Parcel"
    for artifact in artifacts if cause == "mixture" else ():
        artifact["copy"].append({"from": "@other/**", "to": artifact["copy"][0]["to"]})
    for artifact in artifacts if cause == "exclude" else ():
        artifact["copy"][0]["exclude"] = ["**/*.yaml"]
    return spec, [] if cause == "no generator" else generators


def build_files(route):
    spec, generators = route
    kustomization = {"apiVersion": "kustomize.toolkit.fluxcd.io/v1", "kind": "Kustomization", "spec": spec}
    kustomization["metadata"] = {"name": "shop", "namespace": "cd"}
    files = {PATH: DEPLOYMENT % "1.0", "clusters/prod/shop.yaml": yaml.safe_dump(kustomization)}
    files["sources/prod/split.yaml"] = yaml.safe_dump_all(generators)
    return files


def render_change(route):
    return compare_replacement(build_files(route), "api:1.0", "api:2.0", None).build_preview()


def arrange_route(world, route, deployer="flux"):
    spec, generators = route
    world.arrange(deployer, "crash")
    [kustomization] = world._objects["kustomizations"]
    commit = kustomization["status"]["lastAppliedRevision"]
    revisions = {"revision": commit}
    if spec["sourceRef"]["kind"] != "GitRepository":
        revisions = {"revision": DIGEST, "originRevision": commit}
        kustomization["status"] |= {"lastAppliedRevision": DIGEST, "lastAppliedOriginRevision": commit}
    sync = {"firstReconciled": ago(5), "lastReconciledStatus": "ReconciliationSucceeded"}
    kustomization["status"]["history"] = [sync | {"metadata": revisions, "totalReconciliations": 1}]
    kustomization["spec"] = spec
    world._objects["artifactgenerators"] = generators
    if deployer == "flux":
        world._objects["deployments"][0]["metadata"]["labels"] = OWNER_LABELS


def read_cluster(world, folder, route):
    """Return where an edit goes, the timeline's commits and limits, and the verdict on a release that crashes."""
    arrange_route(world, route)
    with open_runtime_with(folder, world.build_settings()) as runtime:
        site = GitOpsSite(runtime.calls(ANA, "").get_cluster_reader("toy"))
        [deployment] = site.cluster.list_objects("deployments", "shop").objects
        limits = []
        reader = ApplicationReader(site, limits)
        [application] = reader.find_deploying_applications([build_ref(deployment)], [deployment])
        news = {"commits": [sync.sources for sync in application.syncs], "limits": limits}
        news["edit"] = trace_edit(site, deployment)
    arrange_route(world, route, "helm")
    with open_runtime_with(folder, world.build_settings()) as runtime:
        return news | {"verdict": judge_merge(runtime)}


def trace_edit(site, deployment):
    repository = SimpleNamespace(
        forge="git", name=REPOSITORY, fetch_branch_head=str, fetch_default_branch=str
    )
    forges = SimpleNamespace(get_repository_by_clone_url=lambda _: repository)
    try:
        return build_edit_job_for_object(site, deployment, [], forges).cache_key
    except EditRefused:
        return "refused"


def judge_merge(runtime):
    now = datetime.now(UTC)
    merge = FollowedMerge(repository=REPOSITORY, number=7)
    for at in (now, now + timedelta(hours=25)):
        subscriber = Subscriber(user="U", channel="C")
        watch = Watch(id="w", owner=ANA.id, subscriber=subscriber, created=now, merge=merge)
        tool_runner = runtime.calls(ANA, "", more={"watch": ReadMergeStatus()})
        check = check_merge(tool_runner, watch, timedelta(minutes=10), at)
        merge = check.merge
    return check.verdict


@pytest.fixture(scope="module")
def news_through_git(world, tmp_path_factory):
    news = read_cluster(world, tmp_path_factory.mktemp("git"), build_route(None))
    assert (news["verdict"], news["limits"]) == ("worse", [])
    assert "apps/shop" in news["edit"]
    return news


@pytest.mark.parametrize("seed", SEEDS)
def test_an_artifact_of_a_repository_is_rendered_like_the_repository(seed):
    preview = render_change(build_route(seed))
    assert [effect.deployer for effect in preview.effects] == ["flux"]
    assert preview == render_change(build_route(None))


@pytest.mark.parametrize("seed", SEEDS)
def test_an_artifact_of_a_repository_gives_the_same_edit_timeline_and_verdict(
    world, tmp_path, news_through_git, seed
):
    assert read_cluster(world, tmp_path, build_route(seed)) == news_through_git


@pytest.mark.parametrize("cause", ["kind", "no generator", "mixture", "exclude"])
def test_an_unknown_source_is_a_gap_for_every_user(world, tmp_path, cause):
    route = build_unknown_route(cause)
    news = read_cluster(world, tmp_path, route)
    assert (news["verdict"], news["edit"], news["commits"]) == ("unproven", "refused", [()])
    assert news["limits"]
    assert render_change(route).gaps


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("edit", ["exclude", "drop a copy", "drop the generator"])
def test_an_edit_that_takes_files_from_an_artifact_is_a_gap(seed, edit):
    spec, generators = build_route(seed)
    [artifact] = [entry for entry in generators[0]["spec"]["artifacts"] if entry["name"] == "apps"]
    copies = artifact["copy"]
    copies.append(dict(copies[0]))
    before = build_files((spec, generators))
    if edit == "exclude":
        copies[0]["exclude"] = ["**/*.yaml"]
    else:
        (copies if edit == "drop a copy" else generators).pop()
    comparison = compare_trees(before, build_files((spec, generators)), None)
    assert comparison.build_preview(accepts_inert_edits=True, is_code_only=True).gaps
