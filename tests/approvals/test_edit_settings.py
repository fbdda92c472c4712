"""What `approvals.edits.open` opens, and what no setting can open."""

import pytest

from interlock.approvals.edit_settings import STARTING_COMMANDS, EditSettings, KindGrant

CLOSED_KINDS = (
    "secrets",
    "applications.argoproj.io",
    "applicationsets.argoproj.io",
    "appprojects.argoproj.io",
    "kustomizations.kustomize.toolkit.fluxcd.io",
    "changes.interlock.io",
)


def open_places(*places, **settings):
    return EditSettings(open=list(places), **settings).select_cluster("prod")


def opens_write(edits, verb="patch", kind="configmaps", namespace="shop", name="web"):
    return edits.opens_write(verb, kind, namespace=namespace, name=name)


def test_by_default_nothing_is_open_or_listed():
    edits = EditSettings()
    assert (edits.open, edits.api_groups, edits.low_risk_commands, edits.debug_images) == ([], [], [], [])
    assert not edits.select_cluster("prod").is_open("shop")


def test_a_namespace_is_open_only_in_its_own_cluster_and_once_that_is_selected():
    edits = EditSettings(open=["prod/shop", "lab/*", "aws/eu/blog", "XX/shop"])
    assert edits.select_cluster("prod").open_namespaces == ["shop"]
    assert edits.select_cluster("aws/eu").open_namespaces == ["blog"]
    assert edits.select_cluster("prod").is_open("shop")
    assert not edits.select_cluster("prod").is_open("blog")
    assert edits.open_namespaces == []
    assert edits.select_cluster("prod").close_namespaces().open_namespaces == []


def test_an_open_cluster_keeps_protected_namespaces_and_cluster_wide_objects_closed():
    edits = open_places("prod/*", protected_namespaces=["vault"])
    assert opens_write(edits)
    assert not opens_write(edits, namespace="vault")
    assert not opens_write(edits, kind="nodes", namespace="")


def test_only_an_open_cluster_writes_namespaces():
    edits = open_places("prod/*", protected_namespaces=["vault"])
    assert opens_write(edits, "create", "namespaces", "", "shop")
    assert opens_write(edits, "delete", "namespaces", "", "shop")
    assert not opens_write(edits, "delete", "namespaces", "", "vault")
    assert not opens_write(open_places("prod/shop"), "delete", "namespaces", "", "shop")


@pytest.mark.parametrize("kind", CLOSED_KINDS)
def test_secrets_deployers_and_our_own_kinds_stay_closed_in_an_open_namespace(kind):
    assert not opens_write(open_places("prod/shop"), kind=kind)


@pytest.mark.parametrize(
    "kind",
    [
        *CLOSED_KINDS,
        "serviceaccounts",
        "controllerrevisions.apps",
        "nodes",
        "namespaces",
        "persistentvolumes",
    ],
)
def test_a_forbidden_kind_cannot_be_listed(kind):
    with pytest.raises(ValueError, match="can never be granted"):
        EditSettings(kinds={kind: KindGrant()})


@pytest.mark.parametrize(
    "group",
    [
        "fluxcd.io",
        "rbac.authorization.k8s.io",
        "authorization.openshift.io",
        "admissionregistration.k8s.io",
        "apiextensions.k8s.io",
        "apiregistration.k8s.io",
        "certificates.k8s.io",
    ],
)
def test_a_forbidden_group_cannot_be_listed(group):
    with pytest.raises(ValueError, match="remove it from `api_groups`"):
        EditSettings(api_groups=["example.com", group])


def test_a_group_that_only_ends_like_a_forbidden_one_can_be_listed():
    assert EditSettings(api_groups=["notfluxcd.io"]).api_groups == ["notfluxcd.io"]


@pytest.mark.parametrize(
    ("settings", "fix"),
    [
        ({"open": ["shop"]}, "should match pattern"),
        ({"api_groups": ["*"]}, "should match pattern"),
        ({"debug_images": ["two words"]}, "should match pattern"),
        ({"low_risk_commands": [[]]}, "at least 1 item"),
        ({"open": ["prod/vault"], "protected_namespaces": ["vault"]}, "remove it from `open`"),
    ],
)
def test_an_entry_that_cannot_work_is_refused(settings, fix):
    with pytest.raises(ValueError, match=fix):
        EditSettings.model_validate(settings)


def test_the_commands_that_init_offers_print_no_file_or_variable_and_can_be_listed():
    commands = [list(command) for command in STARTING_COMMANDS]
    edits = EditSettings(low_risk_commands=commands, debug_images=["busybox:1"])
    assert [*map(" ".join, edits.low_risk_commands)] == ["df -h", "df -i", "free -m", "uptime", "nvidia-smi"]


def test_an_open_namespace_grants_every_verb_and_a_closed_one_only_what_is_listed():
    listed_grant = KindGrant(fields=["data"])
    edits = open_places("prod/shop", kinds={"configmaps": listed_grant})
    grant = edits.find_write_grant("delete", "configmaps", namespace="shop", name="web")
    assert (grant.verbs, grant.fields) == (["patch", "create", "delete"], [])
    assert edits.find_write_grant("patch", "configmaps", namespace="blog", name="web") == listed_grant
    assert edits.find_write_grant("delete", "configmaps", namespace="blog", name="web") is None


@pytest.mark.parametrize(
    ("path", "is_covered"),
    [
        ("spec.replicas", True),
        ("metadata.labels.app", True),
        ("metadata.finalizers", True),
        ("metadata.ownerReferences.0", True),
        ("metadata.generateName", True),
        ("metadata.name", False),
        ("status.finalizers", False),
    ],
)
def test_an_open_namespace_grants_every_field_but_the_name_and_what_the_server_keeps(path, is_covered):
    grant = open_places("prod/shop").find_write_grant("patch", "pods", namespace="shop", name="web")
    assert grant.covers_field(tuple(path.split("."))) is is_covered


def test_jobs_run_again_in_an_open_namespace_or_where_the_team_allows_it():
    assert open_places("prod/shop").can_rerun_jobs("shop")
    assert not open_places("prod/shop").can_rerun_jobs("blog")
    assert open_places(rerun_jobs=True).can_rerun_jobs("blog")
