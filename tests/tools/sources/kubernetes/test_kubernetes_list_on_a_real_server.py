"""Lists have the values of the real kubectl. `pytest -m prove` runs this."""

import re
from contextlib import closing

import pytest

from interlock.core.clock import SystemClock
from interlock.core.clusters.connect import build_cluster_reader_from_url
from tests.fakes.recording_proxy import RecordingProxy
from tests.support.cluster.control_plane import client_context
from tests.support.cluster.run import run_current_cluster
from tests.support.printed_objects import (
    BUILT_IN_OBJECTS,
    CUSTOM_OBJECTS,
    VAULT,
    VAULT_SECRETS,
    build_definition,
)

pytestmark = pytest.mark.prove
OBJECTS = [*BUILT_IN_OBJECTS, *CUSTOM_OBJECTS]
OUR_HEADINGS = {
    "DATA": "DATA-COUNT",
    "PORT(S)": "PORTS",
    "REFERENCE": "TARGET",
    "MINPODS": "MIN",
    "MAXPODS": "MAX",
}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with run_current_cluster(tmp_path_factory.mktemp("cluster"), controllers=False) as cluster:
        cluster.apply([build_definition(document) for document in [*CUSTOM_OBJECTS, VAULT]])
        cluster.kubectl("wait", "--for=condition=Established", "crd", "--all", check=True)
        for document in [*OBJECTS, VAULT]:
            cluster.apply(document)
            if document in BUILT_IN_OBJECTS and "status" in document:
                cluster.patch_status(
                    document["apiVersion"], document["kind"], "shop", "shop", document["status"]
                )
        cluster.kubectl("delete", "pvc", "shop", "-n", "shop", "--wait=false", check=True)
        yield cluster


@pytest.fixture
def runner(cluster, calls):
    with (
        RecordingProxy(cluster.ports["api"], client_context(cluster.root / "pki")) as proxy,
        closing(build_cluster_reader_from_url("real", proxy.url)) as reader,
    ):
        yield calls(cluster=reader, clock=SystemClock())


def parse_table(text):
    header, *lines = text.splitlines()
    headings = list(re.finditer(r"\S+(?: \S+)*", header))
    ends = [*(heading.start() for heading in headings[1:]), None]
    return [
        {
            heading[0].replace(" ", "-"): line[heading.start() : end].strip()
            for heading, end in zip(headings, ends, strict=True)
        }
        for line in lines
    ]


@pytest.mark.parametrize("is_wide", [False, True])
@pytest.mark.parametrize("kind", [document["kind"] for document in OBJECTS])
def test_a_list_has_every_value_of_kubectl(cluster, runner, kind, is_wide):
    options = ["-o", "wide"] if is_wide else []
    kubectl_rows = parse_table(cluster.kubectl("get", kind, "-n", "shop", *options, check=True).stdout)
    evidence = runner.call_tool("kubernetes_list", {"kind": kind, "namespace": "shop", "wide": is_wide})
    assert kubectl_rows
    for kubectl_row, row in zip(kubectl_rows, parse_table(evidence.text), strict=True):
        kubectl_row.pop("AGE", None)
        if kind == "ReplicaSet":  # the released cell holds both numbers
            kubectl_row["READY"] += f"/{kubectl_row['DESIRED']}"
        if "SUSPEND" in kubectl_row:  # the released cell is a boolean
            kubectl_row["SUSPEND"] = kubectl_row["SUSPEND"].lower()
        for heading, cell in kubectl_row.items():
            expected_cell = "-" if cell in ("", "<none>", "<unset>", "N/A") else cell
            assert row[OUR_HEADINGS.get(heading, heading)] == expected_cell, heading


def test_a_column_shows_no_secret_of_its_object(cluster, runner):
    assert VAULT_SECRETS[0] in cluster.kubectl("get", "vaults", "-n", "shop").stdout
    evidence = runner.call_tool("kubernetes_list", {"kind": "vaults"})
    assert "Sealed" in evidence.text
    assert not any(secret in f"{evidence.text}{evidence.data}" for secret in VAULT_SECRETS)
