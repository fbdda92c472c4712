"""What `exec` accepts, how it is rated, and what its card shows. The cluster is in memory."""

import pytest

from interlock.approvals.contract.command_writes import AddDebugContainer, RunCommand
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import Target
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.registry import find_action
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.policy.change_rules import ImpliedAction
from tests.support.gate.board import Board
from tests.support.gate.commands import (
    DEBUG_IMAGE,
    POD_KEY,
    POD_PASSWORD,
    RUNNING,
    DebugDryRuns,
    put_running_pod,
)
from tests.support.gate.world import FixedSurroundings

EDITS = EditSettings(open=["prod/shop"], low_risk_commands=[["df", "-h"]], debug_images=[DEBUG_IMAGE])
EXEC = find_action("exec")


@pytest.fixture
def board():
    board = Board()
    board.injected_fields = {}
    put_running_pod(board)
    return board


def parse_args(**args):
    return EXEC.parse_args(
        {"cluster": "prod", "namespace": "shop", "name": "web-1", "command": ["id"], **args}
    )


def build_context(board):
    return ActionContext(SystemClock(), FixedSurroundings(), board, edits=EDITS.select_cluster("prod"))


def preview_command(board, **args):
    return EXEC.preview_with_dry_run(parse_args(**args), build_context(board), DebugDryRuns(board))


def list_lines(preview):
    return [(change.dotted_path, change.after, change.kind) for change in preview.diff.changes]


@pytest.mark.parametrize(
    "args",
    [
        {"command": []},
        {"command": [" ", "a"]},
        {"command": ["a"] * 51},
        {"command": ["echo", "x" * 996]},
        {"command": ["echo", "<secret:token>"]},
        {"command": ["echo", "a\u202eb"]},
        {"command": ["mysql", "--password", POD_PASSWORD]},
        {"command": ["echo", "password:", POD_PASSWORD]},
        {"container": "a/b"},
        {"image": "a b"},
        {"timeout_seconds": 0},
        {"timeout_seconds": 121},
    ],
)
def test_arguments_that_a_card_cannot_show_or_a_run_cannot_keep_are_refused(args):
    with pytest.raises(BadInput):
        parse_args(**args)


def test_arguments_at_their_limits_pass():
    assert parse_args(command=["a", ""] * 25, timeout_seconds=1).command == ["a", ""] * 25
    assert parse_args(command=["echo", "x" * 995], timeout_seconds=120).timeout_seconds == 120


def test_the_preview_signs_the_exact_command_and_says_what_is_unknown(board):
    preview = preview_command(board)
    uid = board.objects[POD_KEY]["metadata"]["uid"]
    assert (preview.target, preview.source) == (Target("prod", *POD_KEY), "reckoned")
    assert preview.writes == (RunCommand("shop", "web-1", uid, "app", ("id",), 30),)
    assert list_lines(preview) == [("command", ["id"], "parameter"), ("container", "app", "parameter")]
    assert preview.warnings == (
        "the effect of a command cannot be previewed, and nothing undoes it",
        "a command can reveal the pod's secrets; only those that Interlock recognises are redacted",
    )
    assert preview.radius.pods == ("shop/web-1",)
    assert preview.radius.notes == (
        "whatever the pod and its ServiceAccount default can reach",
        "Interlock waits for 30 s; the command may go on after that",
    )
    assert EXEC.preview_offline(parse_args(), build_context(board)).source == "replay"


def test_the_preview_names_the_account_and_is_bound_to_the_image(board):
    preconditions = preview_command(board).preconditions
    spec = board.objects[POD_KEY]["spec"]
    spec["serviceAccountName"] = "admin"
    spec["containers"][0]["image"] = "web:2"
    preview = preview_command(board)
    assert "ServiceAccount admin" in preview.radius.notes[0]
    assert preview.preconditions != preconditions


def test_only_the_exact_listed_command_is_low_risk(board):
    assessment = preview_command(board, command=["df", "-h", "/"]).assessment
    assert (assessment.risk, assessment.implied_actions) == (
        "high",
        (ImpliedAction("patch-object", "high", "shop"),),
    )
    assessment = preview_command(board, command=["df", "-h"]).assessment
    assert (assessment.risk, assessment.implied_actions, EXEC.risks) == ("low", (), ("low", "high"))


def test_a_debug_container_is_signed_before_its_command_and_gets_no_right_from_a_webhook(board):
    preview = preview_command(board, image=DEBUG_IMAGE)
    addition, command = preview.writes
    assert (type(addition), addition.container["image"], command.container) == (
        AddDebugContainer,
        DEBUG_IMAGE,
        "",
    )
    assert list_lines(preview)[-1] == ("debug_image", DEBUG_IMAGE, "parameter")
    assert preview.warnings[-1].startswith(
        "it runs in an unprivileged ephemeral container from tools:1, which"
    )
    board.injected_fields = {"securityContext": {"privileged": True}}
    with pytest.raises(PolicyDenied, match="privileged"):
        preview_command(board, image=DEBUG_IMAGE)


@pytest.mark.parametrize(
    ("args", "hint"),
    [
        ({"namespace": "bank"}, "an administrator opens it with"),
        ({"namespace": "kube-system"}, "approvals.edits.protected_namespaces keeps it closed"),
        ({"image": "other:1"}, "approvals.edits.debug_images lists: tools:1"),
    ],
)
def test_a_closed_namespace_and_an_unlisted_image_are_refused_with_the_fix(board, args, hint):
    with pytest.raises(PolicyDenied) as refusal:
        preview_command(board, **args)
    assert refusal.value.hint.startswith(hint)


@pytest.mark.parametrize(
    ("fields", "reason"),
    [
        ({"spec": {"hostNetwork": True}}, "has the node's network"),
        ({"spec": {"serviceAccountName": "interlock-task-sql"}}, "belongs to Interlock"),
        ({"metadata": {"labels": {"app.kubernetes.io/name": "interlock"}}}, "belongs to Interlock"),
        ({"metadata": {"labels": {"app.kubernetes.io/part-of": "argocd"}}}, "is a part of Argo CD"),
        ({"metadata": {"labels": {"app.kubernetes.io/part-of": "flux"}}}, "is a part of Argo CD or Flux"),
    ],
)
def test_some_pods_stay_closed(board, fields, reason):
    board.edit(*POD_KEY, fields)
    with pytest.raises(PolicyDenied, match=f"because it {reason}"):
        preview_command(board)


def test_the_container_is_the_named_one_or_the_default_and_must_run(board):
    def select_container(**args):
        return EXEC.normalize_args(parse_args(**args), build_context(board)).container

    pod = board.objects[POD_KEY]
    pod["spec"]["initContainers"] = [{"name": "proxy"}]
    pod["status"]["initContainerStatuses"] = [{"name": "proxy", "state": RUNNING}]
    assert (select_container(), select_container(container="other")) == ("app", "other")
    assert preview_command(board, container="proxy").writes[0].container == "proxy"
    with pytest.raises(BadInput, match="shop/web-1 has no container other"):
        preview_command(board, container="other")
    pod["spec"]["containers"].append({"name": "cache"})
    pod["status"]["containerStatuses"].append({"name": "cache", "state": {"waiting": {}}})
    with pytest.raises(BadInput, match="shop/web-1 has several containers"):
        select_container()
    pod["metadata"]["annotations"]["kubectl.kubernetes.io/default-container"] = "cache"
    assert select_container() == "cache"
    with pytest.raises(BadInput, match="is not running"):
        preview_command(board)


def test_a_command_leaves_nothing_to_read_back_or_undo():
    assert EXEC.determine_write_outcome(parse_args(), None, None, "") == "unknown"
    assert EXEC.check_effect(parse_args(), None, None).state == "unknown"
    assert EXEC.build_undo_request(parse_args(), None, "").reason == "a command has no undo"
    assert not EXEC.can_be_gitops_managed
