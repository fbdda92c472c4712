"""A claim, a Service or an Ingress stays, but is served in another way."""

import pytest

from tests.core.assessment.objects import build_object, build_workload, list_harms, list_notes, patch_object

ALLOWLIST = {"nginx.ingress.kubernetes.io/whitelist-source-range": "10.0.0.0/8"}
INTERNAL = {"service.beta.kubernetes.io/aws-load-balancer-internal": "true"}
BALANCER = build_object("Service", metadata={"annotations": INTERNAL}, spec={"type": "LoadBalancer"})


def build_database(path="/data", **mount):
    container = {"volumeMounts": [{"name": "data", "mountPath": path, **mount}]}
    templates = [{"metadata": {"name": "data"}}]
    return build_workload("StatefulSet", "db", container=container, volumeClaimTemplates=templates)


def build_ingress(class_name, annotations):
    return build_object(
        "Ingress", metadata={"annotations": annotations}, spec={"ingressClassName": class_name}
    )


@pytest.mark.parametrize("field", ["subPath", "subPathExpr"])
def test_another_folder_of_a_claim_hides_its_data(field):
    assert list_harms(build_database(), build_database(**{field: "new"})) == [
        "Mounts the folder new of the volume claim data at /data in the StatefulSet db, which hides the data that is there now."
    ]


def test_a_claim_at_another_path_is_a_note():
    assert list_notes(build_database(), build_database("/mnt/old")) == [
        "Moves the volume claim data from /data to /mnt/old in the StatefulSet db, so its data is no longer at the old path."
    ]


def test_a_mount_that_leaves_the_data_at_its_path_has_no_finding():
    assert list_notes(build_database(), build_database("/data/")) == []
    assert list_notes(build_database("/data/pg", subPath="pg"), build_database()) == []


def test_a_balancer_that_becomes_a_node_port_is_a_harm_if_it_had_none():
    node_port = patch_object(BALANCER, spec={"type": "NodePort"})
    assert list_notes(BALANCER, node_port) == [
        "Removes the load balancer of the Service api, and leaves it open on a port of every node."
    ]
    without_ports = patch_object(BALANCER, spec={"allocateLoadBalancerNodePorts": False})
    assert list_harms(without_ports, node_port) == ["Opens the Service api on a port of every node."]


def test_another_controller_ignores_the_allowlist():
    assert list_harms(build_ingress("nginx", ALLOWLIST), build_ingress("traefik", ALLOWLIST)) == [
        f"Moves the Ingress api to the class traefik, which may ignore {next(iter(ALLOWLIST))}."
    ]


@pytest.mark.parametrize(
    ("class_name", "old_annotations", "added_annotations"),
    [
        ("nginx-v2", ALLOWLIST, {}),
        ("traefik", {}, {}),
        ("traefik", ALLOWLIST, {"traefik.ingress.kubernetes.io/router.middlewares": "office@file"}),
    ],
)
def test_a_class_that_loses_no_guard_is_a_note(class_name, old_annotations, added_annotations):
    after = build_ingress(class_name, old_annotations | added_annotations)
    (note,) = list_notes(build_ingress("nginx", old_annotations), after)
    assert note.startswith(f"Moves the Ingress api to the class {class_name}")
