"""The Helm task refuses a rollback that loses data, and names its other harms without their values."""

import httpx
import pytest

from interlock.approvals.tasks.programs.helm_assessment import predict_client_side_result
from interlock.approvals.tasks.programs.helm_dry_run import list_refused_writes
from tests.approvals.tasks.helm_cases import CASES, RollbackCase
from tests.core.assessment.objects import build_workload, patch_object
from tests.fakes.http_service import Reply, served

_KINDS = ("ConfigMap", "Deployment", "HorizontalPodAutoscaler", "StatefulSet")
_VOLUME = {"name": "files", "persistentVolumeClaim": {"claimName": "files"}}


def check_rollback(case, read_status=200):
    """Return the problems and the other harms, before a server whose dry run only merges."""
    live_by_kind = {document["kind"]: document for document in (*case.current, *case.neighbours)}
    if case.live_patch:
        live_by_kind["StatefulSet"] = patch_object(live_by_kind["StatefulSet"], **case.live_patch)

    def answer_request(request):
        if "/namespaces/" not in request.path:
            return Reply.of(
                {"resources": [{"kind": kind, "name": kind, "namespaced": True} for kind in _KINDS]}
            )
        live_object = live_by_kind.get(request.path.split("/")[-2], {})
        if request.method == "PATCH":
            return Reply.of(patch_object(live_object, **request.json))
        return Reply.of(live_object, read_status if live_object else 404)

    harms = []
    with served(answer_request) as url, httpx.Client(base_url=url, trust_env=False) as client:
        problems = list_refused_writes(client, "shop", case.current, case.target, report_harm=harms.append)
    return problems, harms


@pytest.mark.parametrize("name", CASES)
def test_a_rollback_is_refused_if_it_deletes_claims(name):
    problems, _ = check_rollback(CASES[name])
    assert bool(problems) == CASES[name].loses_claims
    assert all("would delete data of StatefulSet shop/db" in problem for problem in problems)


@pytest.mark.parametrize(("name", "status"), [("more-replicas", 403), ("more-replicas", 500), ("kept", 500)])
def test_a_live_object_that_was_not_read_stops_the_rollback(name, status):
    [problem], _ = check_rollback(CASES[name], read_status=status)
    assert "cannot read StatefulSet db" in problem


def test_a_kept_object_outside_the_role_is_left_alone():
    assert check_rollback(CASES["kept"], read_status=403) == ([], [])


def test_a_workload_keeps_its_volume_claim():
    case = RollbackCase(
        [build_workload(pod_spec={"volumes": [_VOLUME]})], [build_workload()], loses_claims=False
    )
    problems, _ = check_rollback(case)
    assert problems == ["Deployment shop/api could lose a volume or its data"]


def test_another_harm_is_named_without_its_value():
    target = build_workload(container={"image": "other.example/hunter2:1"})
    case = RollbackCase([build_workload()], [target], loses_claims=False)
    assert check_rollback(case) == ([], ["Deployment shop/api (new-image)"])


def test_helm_removes_only_the_list_entries_that_the_current_revision_added():
    injected_volume = {"name": "injected", "emptyDir": {}}
    result = predict_client_side_result(
        build_workload(pod_spec={"volumes": [_VOLUME, injected_volume]}),
        current=build_workload(pod_spec={"volumes": [_VOLUME]}),
        target=build_workload(pod_spec={"volumes": []}),
    )
    assert result == build_workload(pod_spec={"volumes": [injected_volume]})
