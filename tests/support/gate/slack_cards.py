"""Requests pairs of changes through the real gate, and writes what Slack shows of each.

    python -m tests.support.gate.slack_cards CASES.yaml CARDS.json

Objects are created on a real API server without controllers. Drafts are read from the forge stand-in, and rendered by
the real programs.
"""

import json
import os
import sys
import tempfile
from contextlib import closing, contextmanager
from dataclasses import asdict, replace
from pathlib import Path

import yaml

from interlock.approvals.clusters.edits.manifests import build_starting_section
from interlock.approvals.gate.previewer import ClusterPreviewer
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.connections.endpoint import Endpoint
from interlock.core.errors import InterlockError
from interlock.core.store import open_default_sqlite_store
from interlock.surfaces.slack.changes import build_change_message
from tests.fakes.forges import REPOSITORY, forge_server
from tests.support.acting.stage import reader
from tests.support.cluster.binaries import current_programs
from tests.support.cluster.control_plane import started
from tests.support.cluster.harness import MERGE, KubeCluster
from tests.support.database.migrated import migrated
from tests.support.gate.drafts import EDITABLE, build_draft
from tests.support.gate.git_world import GitWorld
from tests.support.gate.world import World

SETTINGS = ApprovalsSettings.model_validate({"steps": True, "edits": build_starting_section()})
SIDES = ("harmful", "harmless")


class ServerWorld(World):
    def __init__(self, store, folder, reads, previewer):
        self.reads = reads
        self.previewer = previewer
        super().__init__(store, folder)

    def open_connection(self, cluster):
        connection = super().open_connection(cluster)
        context = replace(connection.context, cluster_reader=self.reads).with_grants(SETTINGS)
        return replace(connection, context=context, previewer=self.previewer)


@contextmanager
def open_store():
    with (
        tempfile.TemporaryDirectory() as name,
        closing(open_default_sqlite_store(migrated(Path(name)))) as store,
    ):
        yield store, Path(name)


@contextmanager
def open_cluster():
    programs = current_programs(os.environ)
    with tempfile.TemporaryDirectory() as name, started(Path(name), programs, controllers=False) as plane:
        Path(name, "cluster.json").write_text(json.dumps(asdict(plane.ports)))
        with closing(KubeCluster(Path(name))) as cluster:
            yield cluster


@contextmanager
def create_objects(cluster, documents):
    for namespace in {document["metadata"].get("namespace") for document in documents} - {None}:
        cluster.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}})
    paths = []
    for document in documents:
        cluster.apply(document)
        identity = (document["metadata"].get("namespace"), document["metadata"]["name"])
        if status := document.get("status"):
            cluster.patch_status(document["apiVersion"], document["kind"], *identity, status)
        if document["kind"] != "Namespace":
            paths.append(cluster.kind(document["apiVersion"], document["kind"]).path(*identity))
    yield
    for path in paths:
        cluster.request("DELETE", path, {"gracePeriodSeconds": 0, "propagationPolicy": "Background"})
        cluster.request("PATCH", path, {"metadata": {"finalizers": None}}, content_type=MERGE)


def read_text(block):
    if isinstance(block, str):
        return block
    return read_text(block["text"]) if "text" in block else "".join(map(read_text, block.get("elements", ())))


def request_card(world, action, args, reason, advise_on_change):
    """Return the text of the Slack message, or why there is no card."""
    try:
        change = world.change_client.request_change(
            world.who("ana"), action, {"cluster": "prod", **args}, reason=reason
        )
    except InterlockError as error:
        return {"refusal": error.message}
    if change.state != "PROPOSED":
        return {"refusal": change.note}
    advice = advise_on_change(change) if advise_on_change else None
    blocks = build_change_message(change, "https://interlock.example/changes", advice=advice)["blocks"]
    return {
        "text": "\n".join(read_text(block) for block in blocks if block["type"] != "actions"),
        "risk": change.card.risk,
        "quorum": change.card.need["quorum"],
    }


def request_object_cards(case, cluster, sides=SIDES, advise_on_change=None):
    pki = cluster.root / "pki"
    endpoint = Endpoint(
        cluster.url,
        ca_file=str(cluster.ca_file),
        client_cert=(str(pki / "admin.crt"), str(pki / "admin.key")),
    )
    with (
        create_objects(cluster, case["objects"]),
        open_store() as place,
        closing(reader(cluster)) as reads,
        closing(ClusterPreviewer(endpoint, edits=SETTINGS.edits)) as previewer,
    ):
        world = ServerWorld(*place, reads, previewer)
        return {
            side: request_card(
                world, case[side]["action"], case[side]["args"], case["reason"], advise_on_change
            )
            for side in sides
        }


def request_draft_cards(case, sides=SIDES, advise_on_change=None):
    def rename_repository(text):
        return text and text.replace("https://git.example.com/ops/deploy", f"http://git.example/{REPOSITORY}")

    files = {path: rename_repository(text) for path, text in case["files"].items()}
    folders = {path.partition("/")[0] for path in files}
    editable = [{**EDITABLE[0], "paths": sorted(folders)}]
    cards = {}
    with (
        open_store() as place,
        forge_server("gitea", files) as forge,
        closing(GitWorld(*place, forge.settings(editable=editable))) as world,
    ):
        for side in sides:
            new_files = {path: rename_repository(text) for path, text in case[side]["files"].items()}
            draft = build_draft(
                forge.files(), {path: text for path, text in new_files.items() if text != files.get(path)}
            )
            args = {"title": case[side]["title"], "draft": draft.model_dump(mode="json")}
            cards[side] = request_card(world, "pull-request-draft", args, case["reason"], advise_on_change)
    return cards


def write_cards(cases_path, cards_path):
    cards = {}
    with open_cluster() as cluster:
        for case in yaml.safe_load(Path(cases_path).read_text()):
            cards[case["name"]] = (
                request_draft_cards(case) if "files" in case else request_object_cards(case, cluster)
            )
    Path(cards_path).write_text(json.dumps(cards, indent=1))


if __name__ == "__main__":
    write_cards(*sys.argv[1:])
