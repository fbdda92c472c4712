"""GPUs count the same through a device plugin and through claims."""

from __future__ import annotations

import pytest

from interlock.core.errors import InterlockError
from tests.tools.analysis.sql.conftest import call_sql, select_rows

pytestmark = pytest.mark.system
_TOTALS = """SELECT (SELECT sum(gpus) FROM pods WHERE namespace = 'gpu'), (SELECT sum(gpus) FROM containers WHERE namespace = 'gpu'),
    gpus_requested, gpus_allocatable FROM nodes WHERE name = 'node-9'"""


def build_resource(kind, name, namespace, **fields):
    metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
    return {"apiVersion": "resource.k8s.io/v1", "kind": kind, "metadata": metadata, **fields}


def build_claim(name, *devices, driver="gpu.nvidia.com", **fields):
    results = [
        {"request": "gpu", "driver": driver, "pool": "node-9", "device": device, **fields}
        for device in devices
    ]
    return build_resource(
        "ResourceClaim", name, "gpu", status={"allocation": {"devices": {"results": results}}}
    )


@pytest.fixture
def record_claims(company, make_pod, make_object):
    def record_objects(claims, claim_by_pod):
        pods = [make_pod(name, "gpu") for name in claim_by_pod]
        for pod, claim in zip(pods, claim_by_pod.values(), strict=True):
            pod["spec"] |= {
                "nodeName": "node-9",
                "containers": [
                    {"name": "api", "resources": {"claims": [{"name": "own"}]}},
                    {"name": "proxy"},
                ],
                "resourceClaims": [{"name": "own", "resourceClaimTemplateName": "gpus"}],
            }
            pod["status"]["resourceClaimStatuses"] = [{"name": "own", "resourceClaimName": claim}]
        names = ("gpu-0", "gpu-1", "gpu-2", "gpu-3", "gpu-vfio-0")
        spec = {"driver": "gpu.nvidia.com", "nodeName": "node-9", "pool": {"name": "node-9"}}
        offer = build_resource(
            "ResourceSlice", "offer", "", spec={**spec, "devices": [{"name": name} for name in names]}
        )
        company.objects("gpu", "pods", *pods).objects("", "nodes", make_object("Node", "node-9", ""))
        company.objects("", "resourceslices.resource.k8s.io", offer)
        if claims:
            company.objects("gpu", "resourceclaims.resource.k8s.io", *claims)

    return record_objects


def test_only_whole_gpus_that_a_claim_holds_are_counted(record_claims, open_company):
    claims = [
        build_claim("two", "gpu-0", "gpu-1"),
        build_claim("slice", "gpu-2-mig-1g5gb-19-0"),
        build_claim("watch", "gpu-3", adminAccess=True),
        build_claim("network", "nic-0", driver="dra.net"),
    ]
    record_claims(claims, {claim["metadata"]["name"]: claim["metadata"]["name"] for claim in claims})
    runtime = open_company()
    assert select_rows(runtime, _TOTALS) == [(2, 2, 2, 4)]
    assert select_rows(runtime, "SELECT name FROM pods WHERE mig_slices = 1") == [("slice",)]
    assert "share" not in call_sql(runtime, _TOTALS).text


def test_a_shared_gpu_is_requested_once_and_named(record_claims, open_company):
    record_claims([build_claim("both", "gpu-0")], {"first": "both", "second": "both"})
    evidence = call_sql(open_company(), _TOTALS)
    assert evidence.data["rows"] == [[2, 2, 1, 4]]
    assert "Some rows share a GPU" in evidence.text


def test_a_waiting_claim_counts_what_it_asks_for(record_claims, open_company):
    request = {"name": "gpu", "exactly": {"deviceClassName": "gpu.amd.com", "count": 3}}
    record_claims(
        [build_resource("ResourceClaim", "waits", "gpu", spec={"devices": {"requests": [request]}})],
        {"train": "waits"},
    )
    assert select_rows(open_company(), "SELECT gpus FROM pods WHERE name = 'train'") == [(3,)]


def test_claims_that_cannot_be_read_give_no_count(record_claims, open_company):
    record_claims([], {"train": "unread"})
    with pytest.raises(InterlockError, match="resourceclaims"):
        call_sql(open_company(), "SELECT sum(gpus) FROM pods")
