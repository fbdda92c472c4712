"""The ports that a sidecar declares say nothing about the main container."""

from tests.core.assessment.objects import build_object, build_workload, list_findings

SIDECAR = {"name": "proxy", "image": "proxy:1", "ports": [{"name": "admin", "containerPort": 9000}]}


def build_pods(probe_port, *, is_sidecar_first=False):
    probe = {"readinessProbe": {"httpGet": {"port": probe_port}}}
    containers = [{"name": "app", "image": "app:1", **probe}, SIDECAR]
    return build_workload(pod_spec={"containers": containers[::-1] if is_sidecar_first else containers})


def build_service(target_port):
    ports = [{"port": 80, "targetPort": target_port}]
    return build_object("Service", spec={"selector": {"app": "api"}, "ports": ports})


def list_wrong_ports(*arguments):
    return [finding for finding in list_findings(*arguments) if finding.rule == "wrong-port"]


def test_a_probe_may_use_any_number_in_a_container_without_ports():
    assert not list_wrong_ports(build_pods(9000), build_pods(3000))


def test_a_probe_cannot_use_the_port_name_of_another_container():
    [finding] = list_wrong_ports(build_pods(3000), build_pods("admin"))
    assert finding.level == "stop"


def test_a_service_may_send_to_a_main_container_without_ports():
    assert not list_wrong_ports(build_service(9000), build_service(4000), [build_pods(3000)])
    neighbours = [build_pods(3000, is_sidecar_first=True)]
    assert not list_wrong_ports(build_service(9000), build_service(3000), neighbours)
