"""A kind of write that nobody thought of is not sent, not named on record, and needs rights that nobody has."""

from __future__ import annotations

from pathlib import Path
from runpy import run_module
from typing import Any, cast

import pytest

from interlock.approvals.clusters.access_review import list_required_permissions
from interlock.approvals.clusters.actions.scale import Scale, ScaleArgs
from interlock.approvals.contract.context import EMPTY_OBJECT, ObservedState
from interlock.approvals.contract.writers import ClusterWriter
from interlock.approvals.contract.writes import Patch, PullRequestWrite, get_write_verb, send_cluster_write
from interlock.approvals.pull_requests.forges.requests import build_forge_request

ODD = cast(Any, object())
NOBODYS = cast(ClusterWriter, object())
"""It has no verb: whatever is sent by it fails otherwise."""


class Odd(Scale):
    """Wants something written that is no write."""

    def write(self, args: ScaleArgs, observed: ObservedState) -> Patch:
        return cast(Patch, ODD)


def test_a_write_of_no_known_kind_is_neither_sent_nor_named_nor_allowed() -> None:
    args = ScaleArgs(cluster="prod", namespace="shop", name="web", kind="Deployment", replicas=1)
    for attempt in (
        lambda: send_cluster_write(ODD, NOBODYS, "7"),
        lambda: get_write_verb(ODD),
        lambda: build_forge_request("github", ODD),
        lambda: build_forge_request("gitlab", ODD),
        lambda: list_required_permissions(Odd(), args, ObservedState(EMPTY_OBJECT, None)),
    ):
        with pytest.raises(AssertionError, match="unreachable"):
            attempt()


def test_a_pull_request_is_never_sent_as_one_write() -> None:
    with pytest.raises(TypeError, match="made in steps"):
        send_cluster_write(PullRequestWrite("deployments.apps", "shop", "web"), NOBODYS, "7")


@pytest.mark.filterwarnings("ignore:.*found in sys.modules:RuntimeWarning")
@pytest.mark.parametrize(
    ("module", "page"),
    [("docgen", "docs/reference/actions.md"), ("gate.permits", "deploy/kubernetes/writes.yaml")],
)
def test_what_may_be_written_is_told_by_the_command_as_it_stands_in_the_repository(
    module: str, page: str, repo_root: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    run_module(f"interlock.approvals.{module}", run_name="__main__")
    assert capsys.readouterr().out == (repo_root / page).read_text(encoding="utf-8")
