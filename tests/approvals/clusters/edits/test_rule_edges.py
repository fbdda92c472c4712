"""The rules of edits, called directly on the rarer fields."""

import pytest

from interlock.approvals.clusters.edits.field_rules import (
    assess_changed_fields,
    assess_deletion,
)
from interlock.approvals.clusters.edits.grants import reject_own_object, require_granted_fields
from interlock.approvals.clusters.edits.named_checks import run_field_checks
from interlock.approvals.clusters.edits.privileges import reject_new_privileges
from interlock.approvals.contract.context import ObservedState
from interlock.approvals.contract.model import Target
from interlock.approvals.edit_settings import EditSettings, KindGrant
from interlock.approvals.gate.permits import RESTARTED_AT_ANNOTATION
from interlock.core.clusters.object_diff import diff_objects
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.json_view import JsonView
from interlock.core.policy.change_rules import ImpliedAction
from tests.approvals.clusters.edits.shop import (
    ALL_VERBS,
    Shop,
    build_app_fields,
    build_args,
    build_pod_fields,
)


def find_gained_right(spec, kind="Pool"):
    try:
        reject_new_privileges(
            Target("prod", "any", "shop", "web"), {}, {"kind": kind, "spec": spec}, EditSettings()
        )
    except PolicyDenied as refusal:
        return refusal.message.removeprefix("this edit would give the object ").partition(" (rule")[0]
    return ""


@pytest.mark.parametrize(
    ("spec", "right"),
    [
        ({"runner": {"serviceAccountName": "admin"}}, "the ServiceAccount admin"),
        ({"certificateRefs": [{"name": "root"}]}, "the Secret root"),
        ({"securityContext": {"procMount": "Unmasked"}}, "an unmasked procMount"),
        ({"secretCount": 2}, ""),
        *(({field: {"secret-store": "a"}}, "") for field in ("matchLabels", "selector", "nodeSelector")),
    ],
)
def test_a_refusal_names_the_right_and_a_label_or_number_is_none(spec, right):
    assert find_gained_right(spec) == right


def test_a_quota_for_secrets_is_no_reference():
    assert find_gained_right({"hard": {"secrets": "10"}}, "ResourceQuota") == ""


def test_the_jobs_of_a_cronjob_cannot_pose_as_tasks():
    cronjob = {"spec": {"jobTemplate": {"metadata": {"labels": {"interlock.io/task": "a"}}}}}
    with pytest.raises(PolicyDenied, match="own labels"):
        reject_own_object(JsonView(cronjob))


def test_a_granted_field_does_not_hide_a_later_one():
    diff = diff_objects({}, {"spec": {"age": 1, "size": 2}})
    with pytest.raises(PolicyDenied, match=r"spec\.size"):
        require_granted_fields("pools.example.com", KindGrant(fields=["spec.age"]), diff)


def test_the_hint_lists_only_the_kinds_that_have_the_verb():
    shop = Shop(kinds={"pools.example.com": {}, "services": ALL_VERBS})
    with pytest.raises(PolicyDenied) as refusal:
        shop.preview_action("delete-object", build_args("pools.example.com"))
    assert refusal.value.hint.endswith("for: services")


@pytest.mark.parametrize(
    ("kind", "action", "risk"),
    [
        ("pods", "delete-pod", "high"),
        ("replicasets.apps", "delete-pod", "high"),
        ("jobs.batch", "delete-job", "low"),
        ("cronjobs.batch", "cronjob-suspend", "medium"),
        ("horizontalpodautoscalers.autoscaling", "hpa-limits", "medium"),
        ("deployments.apps", "scale", "high"),
    ],
)
def test_a_deletion_implies_the_action_with_its_effect(kind, action, risk):
    assessment = assess_deletion(Target("prod", kind, "shop", "web"))
    assert assessment.implied_actions == (ImpliedAction(action, risk, "shop"),)


def test_a_new_schedule_counts_as_a_restore():
    diff = diff_objects({}, {"spec": {"a": 1, "b": 1, "schedule": "@daily", "timeZone": "UTC"}})
    assessment = assess_changed_fields(Target("prod", "cronjobs.batch", "shop", "web"), diff)
    assert assessment.implied_actions == (ImpliedAction("restore-version", "high", "shop"),)


def test_an_untouched_field_is_not_checked():
    shop = Shop()
    shop.get_object("HorizontalPodAutoscaler")["spec"]["maxReplicas"] = 2000
    shop.get_object("Deployment")["spec"]["template"]["spec"]["containers"][0]["image"] = "app:9"
    assert shop.preview_patch("hpa", {"metadata": {"labels": {"team": "shop"}}}).diff
    assert shop.preview_patch("deploy", build_app_fields(args=["--fast"])).diff


def test_an_autoscaler_that_scales_to_zero_can_get_a_label():
    shop = Shop()
    shop.get_object("HorizontalPodAutoscaler")["spec"]["minReplicas"] = 0
    assert shop.preview_patch("hpa", {"metadata": {"labels": {"team": "shop"}}}).diff


def test_an_unchanged_image_does_not_hide_the_new_image_of_a_later_container():
    shop = Shop()
    containers = shop.get_object("Deployment")["spec"]["template"]["spec"]["containers"]
    containers.append({"name": "proxy", "image": "proxy:1"})
    with pytest.raises(BadInput, match="'proxy:2' for proxy"):
        shop.preview_patch("deploy", build_pod_fields(containers=[{"name": "proxy", "image": "proxy:2"}]))


def test_no_setting_allows_a_cloud_identity():
    after = {"metadata": {"labels": {"aadpodidbinding": "admin"}}}
    with pytest.raises(PolicyDenied) as refusal:
        reject_new_privileges(
            Target("prod", "any", "shop", "web"), {}, after, EditSettings(service_accounts=["shop/*"])
        )
    assert refusal.value.hint.endswith("; or make it in Git")


def test_the_hint_names_the_entry_that_would_allow_a_secret():
    after = {"spec": {"secretName": "login"}}
    with pytest.raises(PolicyDenied) as refusal:
        reject_new_privileges(Target("prod", "any", "shop", "web"), {}, after, EditSettings())
    assert refusal.value.hint.endswith("; or add shop/login to approvals.edits.secrets")


def test_a_routine_field_does_not_lower_the_risk_of_an_unknown_one():
    diff = diff_objects({"spec": {"replicas": 1, "mode": "a"}}, {"spec": {"replicas": 2, "mode": "b"}})
    assert assess_changed_fields(Target("prod", "deployments.apps", "shop", "web"), diff).risk == "high"


def test_the_template_of_a_kind_without_rollouts_may_get_a_restart_mark():
    marked_template = {"metadata": {"annotations": {RESTARTED_AT_ANNOTATION: "now"}}, "spec": {"size": 1}}
    before = KubeObject({"kind": "Pool", "spec": {"paused": True, "template": {"spec": {"size": 1}}}})
    after = KubeObject({"kind": "Pool", "spec": {"paused": True, "template": marked_template}})
    run_field_checks("pools.example.com", ObservedState(before, None), after, Shop().context)


def test_a_new_container_without_an_image_needs_no_known_one():
    after = KubeObject({"kind": "Pool", "spec": {"containers": [{"name": "app"}]}})
    run_field_checks(
        "pools.example.com", ObservedState(KubeObject({"kind": "Pool"}), None), after, Shop().context
    )
