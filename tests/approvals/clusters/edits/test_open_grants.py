"""Which kinds, names and keys an edit may touch with and without an open namespace, and what a refusal advises."""

from types import SimpleNamespace

import pytest

from interlock.approvals.clusters.edits.arguments import EditArgs, PatchObjectArgs
from interlock.approvals.clusters.edits.grants import (
    reject_own_object,
    require_granted_fields,
    require_granted_kind,
)
from interlock.approvals.clusters.edits.namespace_rules import (
    list_new_namespace_harms,
    require_allowed_namespace_edit,
)
from interlock.approvals.edit_settings import OPEN_GRANT, EditSettings, KindGrant
from interlock.core.clusters.discovery import ResourceType
from interlock.core.clusters.object_diff import diff_objects
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.json_view import JsonView

IBAN = "DE89370400440532013000"
TYPES = (
    ResourceType("", "v1", "configmaps", "ConfigMap", True),
    ResourceType("", "v1", "namespaces", "Namespace", False),
    ResourceType("example.com", "v1", "pools", "Pool", True),
    ResourceType("example.com", "v1", "regions", "Region", False),
)


def find_grant(kind, namespace="shop", name="web", verb="patch", **settings):
    def resolve_resource_type(resource):
        return next(resource_type for resource_type in TYPES if resource_type.matches_name(resource))

    cluster = SimpleNamespace(discovery=SimpleNamespace(resolve_resource_type=resolve_resource_type))
    context = SimpleNamespace(cluster=cluster, edits=EditSettings(**settings).select_cluster("prod"))
    return require_granted_kind(
        verb, EditArgs(cluster="prod", kind=kind, namespace=namespace, name=name), context
    )


def test_an_open_place_grants_every_kind_and_a_closed_one_those_that_are_listed():
    assert find_grant("pools.example.com", open=["prod/shop"]) is OPEN_GRANT
    for kind in ("Namespace", "ns"):
        assert find_grant(kind, "", open=["prod/*"]) is OPEN_GRANT
    assert find_grant("ConfigMap", kinds={"configmaps": {}}) == KindGrant()


@pytest.mark.parametrize(
    ("args", "settings", "rule", "words"),
    [
        (["Secret"], {"open": ["prod/*"]}, "edit-forbidden", "an edit may never patch secrets"),
        (["Pod", "argocd"], {"open": ["prod/*"]}, "edit-protected", "lists argocd"),
        (["ns", "", "argocd"], {"open": ["prod/*"]}, "edit-protected", "lists argocd"),
        (["ns", "", "shop"], {"open": ["prod/shop"]}, "edit-forbidden", "init --open-cluster`"),
        (["regions.example.com"], {"open": ["prod/*"]}, "edit-forbidden", "belong to no namespace"),
        (["Pod"], {}, "edit-forbidden", "init --open shop`"),
        (["ConfigMap"], {}, "edit-kinds", "init --open shop`; `interlock init --edits` enables it"),
        (
            ["ConfigMap"],
            {"kinds": {"services": {}, "pods": {"verbs": ["delete"]}}},
            "edit-kinds",
            "for: services.",
        ),
        (["Pool"], {"kinds": {"pool": {}}}, "edit-kinds", "must name pool as pools.example.com"),
    ],
)
def test_a_refusal_names_its_rule_and_the_way_out(args, settings, rule, words):
    with pytest.raises(PolicyDenied) as refusal:
        find_grant(*args, **settings)
    assert refusal.value.rule == rule
    assert words in f"{refusal.value.message}. {refusal.value.hint}."


def test_a_short_name_is_not_open():
    with pytest.raises(BadInput, match="only a short name"):
        find_grant("Pool", open=["prod/shop"])


def test_only_the_account_of_a_task_is_closed_by_its_name():
    def check_object(kind, name):
        reject_own_object(JsonView({"kind": kind, "metadata": {"name": name}}))

    check_object("ServiceAccount", "web")
    check_object("ConfigMap", "interlock-task-sql")
    with pytest.raises(PolicyDenied, match="belongs to a task"):
        check_object("ServiceAccount", "interlock-task-sql")


@pytest.mark.parametrize(
    ("key", "grant", "is_new", "is_allowed"),
    [
        ("team", KindGrant(), False, True),
        ("app.kubernetes.io/name", KindGrant(), False, False),
        ("app.kubernetes.io/name", KindGrant(), True, True),
        ("app.kubernetes.io/name", OPEN_GRANT, False, True),
        ("ArgoCD.argoproj.io/instance", OPEN_GRANT, False, False),
    ],
)
def test_a_reserved_label_is_open_and_the_mark_of_a_gitops_tool_is_not(key, grant, is_new, is_allowed):
    diff = diff_objects({"metadata": {"labels": {"a": "b"}}}, {"metadata": {"labels": {"a": "b", key: "c"}}})
    if is_allowed:
        require_granted_fields("pods", grant, diff, is_new=is_new)
        return
    with pytest.raises(PolicyDenied, match="belongs to a system"):
        require_granted_fields("pods", grant, diff, is_new=is_new)


def parse_patch(**args):
    identity = {"cluster": "prod", "namespace": "shop", "kind": "Role", "name": "system:A"}
    return PatchObjectArgs.model_validate({**identity, "fields": {"a": "b"}, **args})


@pytest.mark.parametrize(
    ("args", "words"),
    [
        ({"kind": "Namespace"}, "leave `namespace` out"),
        ({"namespace": ""}, "give the object's namespace"),
        ({"name": "../a"}, "should match pattern"),
        ({"fields": {"a": "<secret:token>"}}, "a redaction marker"),
        ({"fields": {"a": "b " * 15_000}}, "more than 30000 bytes"),
        ({"fields": {"a": float("nan")}}, "not JSON compliant"),
        ({"fields": {"a": {"owner": IBAN}}}, r"\(iban at a.owner\)"),
        ({"fields": {IBAN: "a"}}, r"\(iban at <"),
        ({"replace_text": [{"field": "a", "old": "a", "new": IBAN}], "fields": {}}, r"\(iban\)"),
    ],
)
def test_arguments_that_cannot_be_stored_or_shown_are_refused(args, words):
    with pytest.raises(ValueError, match=words):
        parse_patch(**args)


def test_an_address_passes_and_the_size_counts_bytes_and_no_escapes():
    fields = {"owner": "ana@example.com", "text": "ä " * 5_000}
    assert parse_patch(fields=fields).fields == fields
    assert EditArgs(cluster="prod", kind="Namespace", name="shop").namespace == ""


def build_namespace(level=None, version=None, **metadata):
    labels = {
        "pod-security.kubernetes.io/enforce": level,
        "pod-security.kubernetes.io/enforce-version": version,
    }
    labels = {key: value for key, value in labels.items() if value}
    return KubeObject(
        {"kind": "Namespace", "metadata": {"name": "shop", "labels": {"a": "b", **labels}, **metadata}}
    )


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ((), ()),
        ((), ("baseline", "v1.20")),
        (("baseline",), ("restricted",)),
        (("baseline", "v1.20"), ("baseline", "v1.20")),
        (("baseline", "v1.20"), ("baseline",)),
    ],
)
def test_the_pod_security_of_a_namespace_may_stay_or_rise(before, after):
    old_namespace = build_namespace(*before, annotations={"a": "b"})
    require_allowed_namespace_edit(old_namespace, build_namespace(*after, annotations={"a": "c"}))


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ((), ("privileged",)),
        (("baseline",), ()),
        (("restricted",), ("baseline",)),
        (("baseline",), ("baseline", "v1.20")),
    ],
)
def test_the_pod_security_of_a_namespace_never_falls(before, after):
    with pytest.raises(PolicyDenied, match="never weakens"):
        require_allowed_namespace_edit(build_namespace(*before), build_namespace(*after))


def test_a_namespace_gets_no_owner_and_a_new_privileged_one_is_a_harm():
    with pytest.raises(PolicyDenied, match="only the labels and annotations"):
        require_allowed_namespace_edit(build_namespace(), build_namespace(ownerReferences=[{"uid": "1"}]))
    assert list_new_namespace_harms(build_namespace("baseline")) == ()
    (harm,) = list_new_namespace_harms(build_namespace("privileged"))
    assert (harm.rule, harm.is_harm, harm.key) == ("weakened", True, "pod-security")
    assert harm.text == "Admits privileged pods to the new namespace shop."


OPENING_HINT = "an administrator opens the namespace with `interlock init --open shop`"


@pytest.mark.parametrize(
    ("args", "message", "hint"),
    [
        (["Secret"], "an edit may never patch secrets", "make this change in Git or by hand"),
        (
            ["ns", "", "shop"],
            "the cluster prod is not open, so an edit may not patch a namespace",
            "an administrator opens it with `interlock init --open-cluster`",
        ),
        (["Pod"], "outside an open namespace, an edit may never patch pods", OPENING_HINT),
        (
            ["ConfigMap"],
            "patch of configmaps is not enabled",
            f"{OPENING_HINT}; approvals.edits.kinds enables it for: services, limitranges",
        ),
    ],
)
def test_a_refusal_advises_opening_only_what_can_be_opened(args, message, hint):
    with pytest.raises(PolicyDenied) as refusal:
        find_grant(*args, kinds={"services": {}, "limitranges": {}})
    assert (refusal.value.message.partition(" (rule")[0], refusal.value.hint) == (message, hint)


def test_a_reserved_annotation_of_a_pod_needs_an_open_namespace():
    diff = diff_objects(*({"metadata": {"annotations": {"kubernetes.io/a": value}}} for value in "ab"))
    with pytest.raises(PolicyDenied, match="belongs to a system"):
        require_granted_fields("pods", KindGrant(), diff)
