"""From the request to the open pull request, on each forge."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Callable

import pytest
import yaml

from interlock.approvals.clusters.access_review import Access
from interlock.approvals.contract.errors import ApiStatusError
from interlock.approvals.gate.states import TransitionNotAllowed
from interlock.approvals.pull_requests.repositories import PullRequest, format_proposal_branch_name
from interlock.core.errors import BadInput
from tests.fakes.forges import KINDS, READ_TOKEN, REPOSITORY, WRITE_TOKEN, Forge, Pull
from tests.fakes.http_service import Reply, Request
from tests.support.gate.git_world import FILE, MANIFEST, SOURCE, TRACKED, WEB, GitWorld

pytestmark = pytest.mark.system

on_each_forge = pytest.mark.parametrize("kind", KINDS)
RAISED = MANIFEST.replace("128Mi  #", "256Mi  #").encode()


@on_each_forge
def test_a_signed_request_opens_a_pull_request_of_one_line_in_three_audited_writes(
    world: GitWorld, forge: Forge
) -> None:
    main = forge.branches["main"]
    change = world.ask(cause="web is killed for its memory")
    assert change.card is not None, change.note
    assert (
        f'[{FILE}:20]: "memory: 128Mi  # see the load test" -> "memory: 256Mi  # see the load test"'
        in change.card.diff
    )
    assert f"against main at {main[:10]}" in change.card.render_text()
    assert forge.writes == []
    # The requester has to see the object, and need not patch it.
    assert world.rights.asked == [("oidc:ana", (Access("get", "deployments.apps", "shop", "web"),))]

    done = world.carry_out(change)
    branch, title = (
        format_proposal_branch_name(change.digest),
        "Set memory limit to 256Mi for shop/web in prod",
    )
    url = forge.build_pull_url(1)
    assert (done.state, world.board.written, forge.branches["main"]) == ("SUCCEEDED", [], main)
    assert done.outcome is not None
    assert done.outcome.pull_request == PullRequest("git", REPOSITORY, 1, url, branch, "main", "open", title)
    assert forge.files(branch) == {**forge.files(), FILE: RAISED}
    assert "web is killed for its memory" in forge.pulls[0].text
    assert change.digest in forge.pulls[0].text

    tokens = [(request.method == "GET", forge.read_token(request)) for request in forge.requests]
    assert [token for is_read, token in tokens if not is_read] == [WRITE_TOKEN] * 3
    assert {token for is_read, token in tokens if is_read} <= {READ_TOKEN, ""}
    steps = [record.body for record in world.audit.of_kind("change.step", after=0)]
    assert [step["note"] for step in steps if step["state"] == "done"] == [
        f"made {branch} in {REPOSITORY} on git at {main}",
        f"committed {FILE}",
        "opened against main",
    ]


def test_nothing_is_sent_without_signatures(world: GitWorld, forge: Forge) -> None:
    with pytest.raises(TransitionNotAllowed):
        world.executor.execute_change(world.ask().id)
    assert forge.writes == []


@pytest.mark.matrix
@on_each_forge
@pytest.mark.parametrize("files", [{FILE: RAISED, "extra.yaml": "a: 1"}, {FILE: RAISED + b"# more\n"}])
def test_a_branch_that_somebody_else_filled_is_not_opened(
    world: GitWorld, forge: Forge, files: dict[str, bytes]
) -> None:
    change = world.ask()
    forge.branches[format_proposal_branch_name(change.digest)] = forge.branches["main"]
    forge.push(files, format_proposal_branch_name(change.digest))
    done = world.carry_out(change)
    assert (done.state, forge.writes) == ("FAILED", [])
    assert "does not hold what was signed" in done.note


@on_each_forge
def test_a_pull_request_from_a_fork_or_into_another_base_is_not_taken_for_ours(
    world: GitWorld, forge: Forge
) -> None:
    change = world.ask()
    branch = format_proposal_branch_name(change.digest)
    forge.pulls.append(Pull(1, branch, "main", "From a fork", "", fork=True))
    forge.pulls.append(Pull(2, branch, "staging", "Into another base", ""))
    outcome = world.carry_out(change).outcome
    assert outcome and outcome.pull_request
    assert (outcome.pull_request.number, outcome.pull_request.base) == (3, "main")


@pytest.mark.matrix
@on_each_forge
@pytest.mark.parametrize("step", [1, 2, 3])
def test_a_lost_answer_is_settled_by_the_branch_and_nothing_is_made_twice(
    world: GitWorld, forge: Forge, step: int
) -> None:
    def lose(_: Request, write: Callable[[], Reply]) -> Reply:
        reply = write()
        return Reply(502) if len(forge.writes) == step else reply

    forge.around = lose
    change = world.carry_out(world.ask())
    assert change.state == "OUTCOME_UNKNOWN"
    world.clock.pass_by(minutes=2)
    world.another().recover_abandoned_changes()
    assert (world.state(change), len(forge.pulls), len(forge.writes)) == ("SUCCEEDED", 1, 3)


def test_a_refusal_of_the_forge_is_reported_in_its_words(world: GitWorld, forge: Forge) -> None:
    forge.around = lambda *_: Reply.of({"message": "token does not have write:repository"}, 403)
    done = world.carry_out(world.ask())
    assert done.outcome and (done.state, done.outcome.changed) == ("FAILED", False)
    assert "403: token does not have write:repository" in done.note


def test_a_refusal_is_final_though_another_repository_cannot_be_read(
    world_with: Callable[..., GitWorld], forge: Forge
) -> None:
    world = world_with(repositories=[REPOSITORY, "release/other"])
    forge.instead = lambda request: Reply(403) if "release/other" in request.path else None
    forge.around = lambda *_: Reply(403)
    change = world.carry_out(world.ask())
    world.clock.pass_by(minutes=2)
    world.another().recover_abandoned_changes()
    assert (world.state(change), len(forge.writes)) == ("FAILED", 1)


def test_the_same_change_is_not_opened_beside_an_open_one(world: GitWorld, forge: Forge) -> None:
    first = world.ask()
    assert world.ask().id == first.id
    second = world.ask(cause="too little memory")
    world.carry_out(first)
    assert world.carry_out(second).state == "STALE"
    assert f"open already: {forge.url}/{REPOSITORY}/pulls/1" in world.ask().note


def ran_before(world: GitWorld, earlier: str, now: str = MANIFEST) -> None:
    """The Deployment's revisions 1 and 2; somebody restarted the first."""
    owner = {"uid": world.board.objects["deployments.apps", "shop", "web"]["metadata"]["uid"]}
    for number, manifest in enumerate((earlier, now), start=1):
        template = yaml.safe_load(manifest)["spec"]["template"]
        if number == 1:
            template["metadata"]["annotations"] = {"kubectl.kubernetes.io/restartedAt": "then"}
        revision = {"deployment.kubernetes.io/revision": str(number)}
        metadata = {"labels": {"app": "web"}, "ownerReferences": [owner], "annotations": revision}
        world.board.put(
            "replicasets.apps",
            "shop",
            f"web-{number}",
            kind="ReplicaSet",
            metadata=metadata,
            spec={"template": template},
        )


def test_a_rollback_sets_the_values_of_the_earlier_revision(world: GitWorld, forge: Forge) -> None:
    earlier = MANIFEST.replace("web:1.5", "web:1.4").replace("128Mi  #", "512Mi  #")
    ran_before(world, earlier)
    done = world.carry_out(world.ask("rollout-undo", {**WEB, "revision": 1}))
    assert forge.files(format_proposal_branch_name(done.digest))[FILE] == earlier.encode()
    assert forge.pulls[0].title == "Set image to 1.4, memory limit to 512Mi for shop/web in prod"


def test_a_rollback_from_a_template_that_no_revision_keeps_has_no_undo(world: GitWorld, forge: Forge) -> None:
    now = MANIFEST.replace("          image:", "          args: [--mode, fast]\n          image:")
    forge.push({FILE: now})
    world.sync(now)
    ran_before(world, now.replace("fast", "safe"), now)
    del world.board.objects["replicasets.apps", "shop", "web-2"]
    done = world.carry_out(world.ask("rollout-undo", {**WEB, "revision": 1}))
    assert forge.pulls[0].title == "Set an earlier value for shop/web in prod"
    with pytest.raises(BadInput, match="in no revision that is kept"):
        world.change_client.request_undo(world.who("ana"), done.id, reason="it did not help")


def test_a_secret_of_an_earlier_revision_is_not_written_to_git(world: GitWorld, forge: Forge) -> None:
    now = MANIFEST.replace(
        "          image:", "          env: [{name: DB_PASSWORD, value: none}]\n          image:"
    )
    forge.push({FILE: now})
    world.sync(now)
    ran_before(world, now.replace("none", "hunter2hunter2"), now)
    assert (
        "env[DB_PASSWORD].value looks like a secret" in world.ask("rollout-undo", {**WEB, "revision": 1}).note
    )


def test_a_secret_that_follows_its_flag_is_not_written_to_git(world: GitWorld, forge: Forge) -> None:
    now = MANIFEST.replace("          image:", "          args: [--password, none]\n          image:")
    forge.push({FILE: now})
    world.sync(now)
    ran_before(world, now.replace("none", "hunter2hunter2"), now)
    assert "args[1] looks like a secret" in world.ask("rollout-undo", {**WEB, "revision": 1}).note


def test_a_secret_on_the_edited_line_is_neither_shown_nor_stored(world: GitWorld, forge: Forge) -> None:
    document = yaml.safe_load(MANIFEST)
    document["metadata"]["annotations"] = {"password": "hunter2hunter2"}
    forge.push({FILE: json.dumps(document)})
    done = world.carry_out(world.ask("scale", {**WEB, "replicas": 4}))
    assert (
        json.loads(forge.files(format_proposal_branch_name(done.digest))[FILE])["metadata"]
        == document["metadata"]
    )
    assert done.card and "hunter2" not in done.card.render_text()
    assert "hunter2" not in json.dumps(world.change_store.get(done.id)[0].plan)


def test_an_image_is_set_to_one_that_ran_before(world: GitWorld, forge: Forge) -> None:
    image = f"registry.example/web:1.4@sha256:{hashlib.sha256(b'1.4').hexdigest()}"
    earlier = MANIFEST.replace("registry.example/web:1.5", image)
    ran_before(world, earlier)
    asked = {**WEB, "container": "app"}
    assert "no kept revision" in world.ask("set-image", {**asked, "image": "web:2"}).note
    done = world.carry_out(world.ask("set-image", {**asked, "image": image}))
    assert forge.files(format_proposal_branch_name(done.digest))[FILE] == earlier.encode()


def test_an_autoscalers_limits_are_set(world: GitWorld, forge: Forge) -> None:
    text = "apiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata: {name: web}\nspec: {minReplicas: 3, maxReplicas: 3}\n"
    forge.push({"apps/shop/hpa.yaml": text})
    held = yaml.safe_load(text) | {"metadata": {"annotations": TRACKED}}
    world.board.put("horizontalpodautoscalers.autoscaling", "shop", "web", **held)
    done = world.carry_out(
        world.ask("hpa-limits", {"cluster": "prod", "namespace": "shop", "name": "web", "max_replicas": 9})
    )
    assert forge.files(format_proposal_branch_name(done.digest))[
        "apps/shop/hpa.yaml"
    ].decode() == text.replace("3}", "9}")


def test_scaling_to_zero_keeps_its_high_risk(world: GitWorld) -> None:
    card = world.ask("scale", {**WEB, "replicas": 0}).card
    assert card and card.risk == "high"


def test_what_the_api_server_finds_invalid_is_refused(world: GitWorld) -> None:
    world.board.refuses_dry_runs = True
    assert world.ask().state == "DENIED"


def test_a_credential_that_may_not_patch_is_enough(world: GitWorld) -> None:
    def forbid(point: str) -> None:
        if point == "dry run":
            raise ApiStatusError("cannot patch deployments", status=403)

    world.board.reached = forbid
    assert world.carry_out(world.ask()).state == "SUCCEEDED"


@pytest.mark.parametrize(
    ("source", "reason"),
    [
        ({"targetRevision": "v1.2"}, "follows v1.2, which is no branch of release/gitops"),
        (
            {"repoURL": "git@git.example:other/gitops.git"},
            "the repository other/gitops is not open to pull requests",
        ),
        ({"plugin": {}}, f"applies plugin on top of {FILE}"),
    ],
)
def test_a_source_that_cannot_be_edited_is_refused_with_the_reason(
    world: GitWorld, source: dict[str, str], reason: str
) -> None:
    world.deliver(SOURCE | source)
    assert reason in world.ask().note


def test_a_folder_that_a_second_application_deploys_is_shared(world: GitWorld) -> None:
    world.deliver(SOURCE, "shop-staging")
    assert f"the value at {FILE}:20 is shared with Application argocd/shop-staging" in world.ask().note


def test_wrong_arguments_of_the_direct_action_are_refused_at_once(world: GitWorld) -> None:
    with pytest.raises(BadInput, match="scale: replicas: Field required"):
        world.ask("scale", WEB)


def test_the_arguments_cannot_name_another_cluster_than_policy_sees(world: GitWorld) -> None:
    args = {"cluster": "staging", "change": "scale", "arguments": {**WEB, "replicas": 4}}
    with pytest.raises(BadInput, match="name the cluster beside `arguments`"):
        world.change_client.request_change(world.who("ana"), "pull-request", args, reason="load")


def test_a_file_in_a_folder_that_begins_with_a_dot_is_left_alone(world: GitWorld, forge: Forge) -> None:
    forge.push({".deploy/web.yaml": MANIFEST})
    world.deliver(SOURCE | {"path": ".deploy"})
    assert ".deploy/web.yaml is not a file that a pull request may change" in world.ask().note


def test_a_process_without_an_editor_or_a_forge_says_so(world: GitWorld) -> None:
    world.editor = None  # type: ignore[assignment]
    assert "this process cannot edit repositories" in world.ask().note
    world.repositories = []
    assert "no forge is configured for pull requests" in world.ask().note


def test_what_was_previewed_on_a_replay_opens_nothing(world: GitWorld, forge: Forge) -> None:
    world.recorded.add("prod")
    change = world.ask()
    assert change.card and change.card.source == "replay"
    world.recorded.clear()
    assert (world.carry_out(change).state, forge.writes) == ("REVOKED", [])


def test_the_refusal_of_a_direct_change_names_the_pull_request(world: GitWorld) -> None:
    assert "request pull-request" in world.scale().note


def test_the_card_hides_a_declared_value_in_the_edited_line_and_the_commit_keeps_it(world, forge):
    secret = "Xk3v" + "Rt8w" * 2
    manifest = MANIFEST.replace("the load test", secret)
    forge.push({FILE: manifest, "db.yaml": f"kind: Secret\nstringData:\n  login: {secret}\n"})
    change = world.carry_out(world.ask())
    assert secret not in repr(vars(world.change_store.get(change.id)[0]))
    assert f"256Mi  # see {secret}".encode() in forge.files(forge.pulls[0].branch)[FILE]
