"""A proposal keeps a repository's lines, and the addresses in a draft, to the readers of its sources."""

import pytest

from interlock.approvals.gate.proposal import ChangeRequest
from interlock.approvals.gate.review.proposal_builder import ProposalBuilder
from interlock.approvals.pull_requests.actions.pull_request import build_pull_request_args
from interlock.core.policy.source_access import SourceAccess
from tests.fakes.forges import REPOSITORY
from tests.support.gate.drafts import CONFIG_MAP, EDITABLE, build_draft
from tests.support.gate.git_world import FILE, MANIFEST, MORE_MEMORY, WEB

SOURCES = (SourceAccess("/knowledge/shop", ("owners",)),)
RESOURCE_EDIT = build_pull_request_args("set-resources", MORE_MEMORY)


def build_proposal_draft(world, action, args, **restrictions):
    world.waits = True
    row, _ = world.change_store.get(world.scale().id)
    request = ChangeRequest(action, args, ("oidc:ana",), "load", "web", **restrictions)
    return ProposalBuilder(world.change_store, world, world.signer, world.redactor).build_proposal(
        row, request, world.rules()
    )


def test_other_people_see_the_fields_but_not_the_lines_of_a_restricted_repository(world):
    draft = build_proposal_draft(
        world, "pull-request", RESOURCE_EDIT, restricted_repositories={REPOSITORY: SOURCES}
    )
    assert draft.restriction.sources == SOURCES
    assert FILE in str(draft.card.diff)
    assert FILE not in str(draft.restriction.public_differences)
    assert "256Mi" in str(draft.restriction.public_differences)


def test_the_readers_of_another_repository_restrict_nothing(world):
    restrictions = {"other/repository": SOURCES}
    draft = build_proposal_draft(world, "pull-request", RESOURCE_EDIT, restricted_repositories=restrictions)
    assert draft.restriction is None


@pytest.mark.parametrize("has_address", [True, False])
def test_a_new_file_is_restricted_only_for_its_addresses(world_with, has_address):
    text = CONFIG_MAP % "admins" + ("  ADMINS: first@acme-pay.com\n" if has_address else "")
    new_file = build_draft({}, {"apps/shop/admins.yaml": text}).model_dump(mode="json")
    draft = build_proposal_draft(
        world_with(editable=EDITABLE),
        "pull-request-draft",
        {"cluster": "prod", "title": "Add", "draft": new_file},
        sources=SOURCES,
        restricted_repositories={REPOSITORY: SOURCES},
    )
    if has_address:
        assert (draft.restriction.sources, draft.restriction.public_differences) == (
            SOURCES,
            draft.card.differences,
        )
        assert "first@acme-pay.com" in draft.restriction.address_changes[0].summary
    else:
        assert draft.restriction is None


def test_an_address_in_an_old_value_is_not_kept_for_the_readers_of_a_repository(world, forge):
    manifest = MANIFEST.replace("registry.example/web:1.5", "fay@acme-pay.com")
    forge.push({FILE: manifest})
    workload = world.board.objects["deployments.apps", "shop", "web"]
    owner = {"kind": "Deployment", "name": "web", "uid": workload["metadata"]["uid"], "controller": True}
    metadata = {
        "labels": {"app": "web"},
        "annotations": {"deployment.kubernetes.io/revision": "1"},
        "ownerReferences": [owner],
    }
    world.board.put(
        "replicasets.apps", "shop", "web-1", kind="ReplicaSet", metadata=metadata, spec=workload["spec"]
    )
    world.sync(manifest)
    args = build_pull_request_args(
        "set-image", WEB | {"container": "app", "image": "registry.example/web:1.5"}
    )
    draft = build_proposal_draft(world, "pull-request", args, restricted_repositories={REPOSITORY: SOURCES})
    assert draft.restriction.sources == SOURCES
    assert "fay@acme-pay.com" not in repr([draft.card, draft.restriction])
