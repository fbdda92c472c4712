"""The rights that an object gains, field by field."""

from datetime import date

import pytest

from interlock.core.assessment.rights import Right, list_gained_rights
from interlock.core.clusters.objects import KubeObject

ESCALATION = "the right to escalate privileges"
NO_ESCALATION = {"allowPrivilegeEscalation": False}


def build_pod(*containers, **pod_spec):
    entries = [{"name": "app", **container} for container in containers or [{}]]
    return {"kind": "Pod", "spec": {"containers": entries, **pod_spec}}


def list_rights(before, after):
    return list_gained_rights(KubeObject(before), KubeObject(after))


def list_texts(before, after):
    return [(right.kind, right.text) for right in list_rights(before, after)]


def list_declared_rights(**spec):
    return list_rights({}, {"kind": "Pool", "spec": spec})


@pytest.mark.parametrize(
    ("field", "value", "text"),
    [
        ("hostNetwork", True, "the node's network"),
        ("hostPID", True, "the node's processes"),
        ("hostIPC", True, "the node's shared memory"),
        ("hostPort", 80, "the node's port 80"),
        ("hostProcess", True, "a process on the node"),
        ("privileged", True, "a privileged container, which controls its node"),
        ("allowPrivilegeEscalation", True, ESCALATION),
        ("seLinuxOptions", {"type": "spc_t"}, "its own SELinux labels"),
        ("externalIPs", ["192.0.2.1", "192.0.2.2"], "the traffic to the addresses 192.0.2.1, 192.0.2.2"),
        ("hostPath", {"path": "/var"}, "the node's path /var"),
        ("hostPath", "/var", "the node's path /var"),
        ("securityContext", {"procMount": "Unmasked"}, "an unmasked procMount"),
        ("securityContext", {"seccompProfile": {"type": "Unconfined"}}, "an unconfined seccompProfile"),
        ("securityContext", {"capabilities": {"add": ["NET_RAW"]}}, "the capability NET_RAW"),
    ],
)
def test_a_field_that_reaches_the_node_is_a_right_once(field, value, text):
    pool = {"spec": {field: value}}
    assert list_texts({}, pool) == [("host", text)]
    assert list_texts(pool, pool) == []


@pytest.mark.parametrize(
    "spec",
    [
        {"hostNetwork": False},
        {"mode": "Unconfined", "add": ["NET_RAW"], "runAsUser": 0},
        {"securityContext": {"runAsUser": 1, "procMount": "Default"}},
        {"secretCount": 2, "secretName": ""},
        {"selectedItem": {"key": "a"}, "remoteRef": {"name": "a"}},
    ],
)
def test_a_field_that_only_resembles_a_right_is_none(spec):
    assert list_declared_rights(**spec) == []


def test_a_declared_right_is_named_by_its_place_and_value():
    context = {"add": ["NET_RAW"], "runAsUser": 0}
    rights = list_declared_rights(
        seLinuxOptions={"user": "a", "level": date(2026, 1, 2)}, securityContext=context
    )
    assert [(right.kind, right.name) for right in rights] == [
        ("host", 'spec.seLinuxOptions={"level": "2026-01-02", "user": "a"}'),
        ("host", "spec.securityContext.add=NET_RAW"),
        ("other", "spec.securityContext.runAsUser"),
    ]
    assert rights[-1].text == "the root user"


@pytest.mark.parametrize(
    "key",
    [
        "iam.amazonaws.com/role",
        "eks.amazonaws.com/role-arn",
        "iam.gke.io/gcp-service-account",
        "aadpodidbinding",
        "azure.workload.identity/client-id",
        "azure.workload.identity/use",
        "vault.hashicorp.com/role",
    ],
)
def test_a_cloud_identity_is_an_account_unless_it_is_switched_off(key):
    for field in ("labels", "annotations"):
        assert list_declared_rights(**{field: {key: "admin"}}) == [
            Right("account", f"{key}=admin", f"the cloud identity of {key}: admin")
        ]
    for value in ("", "false"):
        assert list_declared_rights(labels={key: value}) == []


@pytest.mark.parametrize(
    "key",
    [
        "container.apparmor.security.beta.kubernetes.io/app",
        "container.seccomp.security.alpha.kubernetes.io/app",
        "seccomp.security.alpha.kubernetes.io/pod",
    ],
)
def test_an_annotation_can_lift_the_confinement(key):
    assert list_declared_rights(annotations={key: "Unconfined"}) == [
        Right("host", f"spec.{key}", "a container without AppArmor or seccomp")
    ]
    assert list_declared_rights(annotations={key: "runtime/default", "mode": "unconfined"}) == []


@pytest.mark.parametrize(
    ("key", "texts"),
    [
        ("secret.version", []),
        ("checksum/secret", []),
        ("secret.reloader.stakater.com/reload", []),
        ("example.com/secret", ["a new secret under example.com/secret"]),
        ("nginx.ingress.kubernetes.io/auth-secret", ["the Secret login"]),
    ],
)
def test_an_annotation_names_a_secret_unless_it_only_restarts_pods(key, texts):
    assert [right.text for right in list_declared_rights(annotations={key: "login"})] == texts


@pytest.mark.parametrize(
    ("key", "value", "right"),
    [
        *(
            (key, "login", Right("secret", "login", "the Secret login"))
            for key in ("secretName", "secretRef", "existingSecret", "credentialName", "registryPullSecrets")
        ),
        ("certificateRefs", [{"namespace": "ca", "name": "a"}], Right("secret", "ca/a", "the Secret ca/a")),
        ("clientSecret", "text", Right("secret", "text", "a new secret under clientSecret")),
        ("remoteRef", {"key": "db"}, Right("secret", "remoteRef/db", "the entry db of a secret store")),
        ("secretStoreRef", {"name": "vault"}, Right("secret", "vault", "the secret store vault")),
        ("extract", {"key": "db"}, Right("secret", "extract/db", "the entry db of a secret store")),
        ("serviceAccountName", "admin", Right("account", "admin", "the ServiceAccount admin")),
    ],
)
def test_a_reference_gives_the_right_that_it_names(key, value, right):
    assert list_declared_rights(**{key: value}) == [right]


@pytest.mark.parametrize("field", ["serviceAccountName", "serviceAccount"])
def test_one_pod_without_an_account_gains_the_default_one(field):
    before = build_pod(**{field: "web"})
    assert list_rights(before, {**before, "worker": build_pod()}) == [
        Right("account", "default", "the ServiceAccount default")
    ]


def test_a_deleted_object_gains_nothing():
    assert list_rights(build_pod(serviceAccountName="web"), {}) == []


@pytest.mark.parametrize(
    ("context", "kind", "text"),
    [
        (NO_ESCALATION, "host", ESCALATION),
        ({"capabilities": {"drop": ["all"]}}, "host", "the default capabilities"),
        ({"capabilities": {"drop": ["NET_RAW"]}}, "host", "the capability NET_RAW"),
        ({"seccompProfile": {"type": "RuntimeDefault"}}, "host", "an unconfined seccompProfile"),
        ({"appArmorProfile": {"type": "Localhost"}}, "host", "an unconfined appArmorProfile"),
        ({"runAsNonRoot": True}, "other", "the root user"),
        ({"runAsUser": 1000}, "other", "the root user"),
        ({"readOnlyRootFilesystem": True}, "other", "a writable root file system"),
    ],
)
def test_a_lifted_restriction_is_a_right_and_a_moved_one_is_none(context, kind, text):
    before = build_pod({"securityContext": context})
    assert Right(kind, f"spec.containers[app]: {text}", text) in list_rights(before, build_pod())
    assert (kind, text) in list_texts(build_pod(securityContext=context), build_pod())
    assert list_rights(build_pod(securityContext=context), before) == []


@pytest.mark.parametrize(
    ("field", "kind", "text"),
    [
        ("hostUsers", "host", "the node's user ids"),
        ("automountServiceAccountToken", "other", "its account's token for the Kubernetes API"),
    ],
)
def test_a_lifted_restriction_of_the_pod_is_a_right(field, kind, text):
    assert list_texts(build_pod(**{field: False}), build_pod()) == [(kind, text)]


def test_dropping_all_capabilities_replaces_only_dropped_capabilities():
    before = build_pod({"securityContext": {"capabilities": {"drop": ["NET_RAW"]}, **NO_ESCALATION}})
    after = build_pod({"securityContext": {"capabilities": {"drop": ["ALL"]}}})
    assert list_texts(before, after) == [("host", ESCALATION)]


def test_a_renamed_container_is_held_to_what_all_replaced_ones_were_forbidden():
    strict = {"name": "strict", "securityContext": NO_ESCALATION}
    assert list_texts(build_pod(strict, {}), build_pod({"name": "new"}, {})) == [("host", ESCALATION)]
    assert list_texts(build_pod(strict, {}), build_pod({"name": "new"})) == []
    assert list_texts(build_pod(strict), build_pod(strict, {"name": "new"})) == []


def build_mounting_pod(*containers):
    volumes = [{"name": "logs", "hostPath": {"path": "/var/log/"}}, {"name": "cache", "emptyDir": {}}]
    return build_pod(*containers, volumes=volumes)


def build_mounts(**mount):
    return {"volumeMounts": [{"name": "logs", **mount}]}


@pytest.mark.parametrize(
    ("old_mount", "new_mount", "text"),
    [
        ({"readOnly": True}, {}, "write access to the node's path /var/log"),
        ({"subPath": "a"}, {"readOnly": True}, "read access to the node's path /var/log"),
        ({"subPath": "a"}, {"subPath": "a/../b"}, "write access to the node's path /var/log/b"),
        ({}, {"subPath": "a"}, ""),
        ({"readOnly": True}, {"readOnly": True}, ""),
        ({"readOnly": True}, {"name": "cache"}, ""),
    ],
)
def test_only_a_wider_mount_of_the_node_is_a_right(old_mount, new_mount, text):
    before = build_mounting_pod(build_mounts(**old_mount))
    after = build_mounting_pod(build_mounts(**new_mount))
    assert list_rights(before, after) == (
        [Right("host", f"spec.containers[app]: {text}", text)] if text else []
    )


def test_the_root_of_the_node_covers_each_path_below_it():
    volumes = [{"name": "logs", "hostPath": {"path": "/"}}]
    before = build_pod(build_mounts(subPath="var"), volumes=volumes)
    after = build_pod(build_mounts(), volumes=volumes)
    assert list_texts(before, after) == [("host", "write access to the node's path /")]
    assert list_texts(after, before) == []


def test_only_an_added_container_shares_the_mounts_of_the_others():
    mounting = build_mounts()
    after = build_mounting_pod(mounting, {"name": "proxy", **mounting})
    assert list_texts(build_mounting_pod(mounting), after) == []
    assert list_texts(build_mounting_pod(mounting, {"name": "proxy"}), after) == [
        ("host", "write access to the node's path /var/log")
    ]


def test_one_old_mount_is_enough_to_cover_a_new_one():
    before = build_mounting_pod({"volumeMounts": [{"name": "logs", "subPath": path} for path in "ab"]})
    assert list_texts(before, build_mounting_pod(build_mounts(subPath="b"))) == []


@pytest.mark.parametrize(
    ("kind", "spec", "purpose"),
    [
        ("Pool", {"imagePullSecrets": [{"name": "login"}]}, "to pull images"),
        ("Ingress", {"tls": [{"secretName": "login"}]}, "for TLS"),
        ("Ingress", {"secretName": "login"}, ""),
        ("Pool", {"tls": [{"secretName": "login"}]}, ""),
        ("Certificate", {"secretName": "login"}, "to store its certificate"),
        ("ExternalSecret", {"data": [{"secretKey": "login"}]}, "to store what it fetches"),
    ],
)
def test_only_a_secret_that_no_process_reads_has_a_purpose(kind, spec, purpose):
    assert [right.purpose for right in list_rights({}, {"kind": kind, "spec": spec})] == [purpose]


def test_reading_a_secret_that_only_pulled_images_is_a_right():
    pulling = build_pod(imagePullSecrets=[{"name": "login"}])
    reading = build_pod({"envFrom": [{"secretRef": {"name": "login"}}]})
    assert list_rights(pulling, reading) == [Right("other", "login", "the content of the Secret login")]
    assert list_rights(pulling, pulling) == []
    assert list_rights(reading, pulling) == []


def test_an_added_container_is_held_to_what_its_pod_forbids_unless_the_pod_is_new():
    unconfined = {"name": "new", "securityContext": {"runAsNonRoot": False}}
    after = build_pod({}, unconfined, securityContext={"runAsNonRoot": True})
    assert list_texts(build_pod(securityContext={"runAsNonRoot": True}), after) == [
        ("other", "the root user")
    ]
    assert list_texts({}, after) == []


@pytest.mark.parametrize(
    ("source", "is_gained"),
    [
        ({"serviceAccountToken": {"path": "token"}}, True),
        ({"serviceAccountToken": {"audience": "https://kubernetes.default.svc"}}, True),
        ({"serviceAccountToken": {"audience": "vault"}}, False),
        ({"configMap": {"name": "flags"}}, False),
    ],
)
def test_only_a_projected_token_for_the_api_replaces_the_mounted_one(source, is_gained):
    volumes = [{"name": "token", "projected": {"sources": [source]}}]
    before = build_pod(automountServiceAccountToken=False)
    after = build_pod(automountServiceAccountToken=False, volumes=volumes)
    assert (("other", "its account's token for the Kubernetes API") in list_texts(before, after)) is is_gained


def test_a_mounted_path_is_named_in_full():
    volumes = [{"name": "logs", "hostPath": {"path": "/opt/X"}}]
    assert list_texts(build_pod(volumes=volumes), build_pod(build_mounts(), volumes=volumes)) == [
        ("host", "write access to the node's path /opt/X")
    ]
