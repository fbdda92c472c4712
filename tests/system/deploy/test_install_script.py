"""The script of `init --team`, with real kubectl and Helm on a real API server. Helm only makes a dry run."""

import json
import os
import pty
import re
import shutil
import subprocess
from base64 import b64decode
from dataclasses import replace
from pathlib import Path

import pytest
import yaml

from evals.install.company import CERTIFICATES
from interlock.core.formats.json_view import JsonView
from interlock.surfaces.cli.discovery.install_script import render_install_script
from interlock.surfaces.cli.discovery.repositories import DiscoveredForge
from interlock.surfaces.cli.discovery.search import DiscoveredSources
from interlock.surfaces.cli.discovery.team import TeamOptions, render_team_values
from interlock.surfaces.cli.discovery.team_steps import list_team_secrets
from interlock.surfaces.cli.first_settings import InitChoices
from interlock.surfaces.cli.local_discovery import find_kubeconfig_clusters
from tests.support.chart import CHART, HELM, list_secret_files, render_release
from tests.support.lanes import missing

pytestmark = pytest.mark.cluster
TEAM = TeamOptions(
    domain="ops.example.com",
    image="registry.example.com/interlock:1",
    postgres="postgresql://interlock@db/interlock",
    issuer="https://login.microsoftonline.com/tenant/v2.0",
    approvers=["sre"],
    askers=[],
    has_slack=True,
    ca_file=Path("ca.crt"),
    loki_url="https://logs.example.com",
    knowledge_urls=["https://git.example.com/ops/Run_Books.git"],
)
PASSWORD = " a'b\"$(touch ran)\\ %s"


def build_values(team, choices):
    return JsonView(yaml.safe_load(render_team_values(team, choices)))


def list_secrets(team, choices):
    return list_team_secrets(team, choices, build_values(team, choices))


@pytest.fixture
def choices(kube_cluster):
    return InitChoices(
        clusters=tuple(find_kubeconfig_clusters({"KUBECONFIG": str(kube_cluster.kubeconfig)})),
        other_clusters=(),
        plugins=(),
        other_plugins=(),
        model="openai:it's$(>ran)",
        folders=(),
        sources=DiscoveredSources(
            forges=(DiscoveredForge("https://github.com", "github", ("acme/gitops",)),)
        ),
    )


@pytest.fixture
def team():
    return TEAM


@pytest.fixture
def run_script(team, choices, kube_cluster, kube_namespace, tmp_path):
    if HELM is None:
        missing("no helm: run make test-deps")
    (tmp_path / "my values.yaml").write_text(render_team_values(team, choices))
    (tmp_path / "install.sh").write_text(
        render_install_script(team, choices, Path("my values.yaml"), build_values(team, choices))
    )
    subprocess.run(["bash", "-ec", CERTIFICATES], cwd=tmp_path, check=True, capture_output=True)
    environment = {
        "PATH": f"{Path(HELM).parent}:{os.environ['PATH']}",
        "HOME": str(tmp_path),
        "GOGC": "400",
        "KUBECONFIG": str(kube_cluster.kubeconfig),
        "INSTALL_NAMESPACE": kube_namespace,
        "INSTALL_CHART": str(CHART),
    }

    def run_with_answers(answers=(), helm_arguments=(), is_dry_run=True, **variables):
        dry_run_arguments = ["--dry-run=client"] if is_dry_run else []
        keyboard, terminal = pty.openpty()
        os.write(keyboard, "".join(f"{answer}\n" for answer in answers).encode())
        try:
            return subprocess.run(
                ["bash", "install.sh", *dry_run_arguments, *helm_arguments],
                stdin=terminal if answers else subprocess.DEVNULL,
                capture_output=True,
                text=True,
                env=environment | variables,
                cwd=tmp_path,
                timeout=300,
                check=False,
            )
        finally:
            os.close(keyboard)
            os.close(terminal)

    return run_with_answers


def test_answers_reach_the_pods_and_a_rerun_keeps_them(
    run_script, choices, kube_cluster, kube_namespace, tmp_path
):
    keys = [secret.key for secret in list_secrets(TEAM, choices)]
    first_run = run_script([*(PASSWORD for _ in keys), "0oa-chat", "12345"])
    assert first_run.returncode == 0, first_run.stderr
    assert PASSWORD not in first_run.stdout + first_run.stderr

    second_run = run_script(MODEL_KEY="rotated")
    assert second_run.returncode == 0, second_run.stderr
    secret = kube_cluster.get("v1", "Secret", kube_namespace, "team")
    stored_values = {key: b64decode(value).decode() for key, value in secret["data"].items()}
    assert stored_values == dict.fromkeys(keys, PASSWORD) | {"model-key": "rotated"}
    assert f'secret-version: "{secret["metadata"]["resourceVersion"]}"' in second_run.stdout
    assert not (tmp_path / "ran").exists()

    release = render_release((tmp_path / "my values.yaml").read_text())
    mounted_keys = {key for pod in release.pods().values() for key in list_secret_files(pod)}
    assert mounted_keys - set((CHART / "files/keys.txt").read_text().split()) == set(keys) - {"loki-token"}
    assert "loki-token" in json.dumps(release.pods()["chat"]["containers"][0]["env"])
    assert "write-token" not in json.dumps(release.pods()["chat"])
    for side, client_id in (("chat", "0oa-chat"), ("approvals", "12345")):
        oidc = yaml.safe_load(release.settings(side))["identity"]["oidc"]
        assert oidc["client_id"] == client_id
        assert oidc["subject_claim"] == "oid"


@pytest.mark.parametrize("team", [replace(TEAM, postgres="", pilot_namespaces=["shop"], tls_secret="ours")])
def test_a_pilot_takes_an_existing_certificate_and_removes_no_stored_secret(
    run_script, team, choices, kube_cluster, kube_namespace
):
    variables = {secret.variable: "x" for secret in list_secrets(team, choices)}
    assert "has no Secret ours" in run_script(**variables).stderr
    for name in ("ours", "team"):
        secret = {"metadata": {"name": name}, "stringData": {"older": "x"}}
        kube_cluster.must("POST", f"/api/v1/namespaces/{kube_namespace}/secrets", secret)
    result = run_script(**variables)
    assert result.returncode == 0, result.stderr
    assert "interlock-tls" not in result.stdout
    assert {"older", "model-key"} <= kube_cluster.get("v1", "Secret", kube_namespace, "team")["data"].keys()


def test_a_missing_ca_stops_the_script_before_any_change(run_script, choices, tmp_path):
    team = replace(TEAM, ca_file=None)
    script = render_install_script(team, choices, Path("my values.yaml"), build_values(TEAM, choices))
    (tmp_path / "install.sh").write_text(script)
    assert "needs the ConfigMap company-ca" in run_script().stderr


def test_a_missing_secret_stops_the_script_before_any_change(run_script, kube_cluster, kube_namespace):
    result = run_script(POSTGRES_PASSWORD=PASSWORD)
    assert result.returncode == 2
    assert "set OIDC_CLIENT_SECRET" in result.stderr
    assert not kube_cluster.list("v1", "Secret", kube_namespace, fieldSelector="metadata.name=interlock-tls")


@pytest.mark.parametrize("team", [replace(TEAM, postgres_admin="dbadmin")])
def test_the_administrators_password_is_lent_and_the_owners_is_generated_once(
    run_script, team, choices, kube_cluster, kube_namespace, tmp_path
):
    def read_secrets():
        secrets = kube_cluster.list("v1", "Secret", kube_namespace)
        return {secret["metadata"]["name"]: secret["data"] for secret in secrets}

    variables = {secret.variable: "x" for secret in list_secrets(team, choices) if not secret.is_generated}
    assert "set POSTGRES_ADMIN_PASSWORD" in run_script(**variables).stderr

    first_run = run_script(POSTGRES_ADMIN_PASSWORD=PASSWORD, POSTGRES_PASSWORD=PASSWORD, **variables)
    assert first_run.returncode == 0, first_run.stderr
    assert "secret/interlock-postgres-admin serverside-applied" in first_run.stdout
    stored_secrets = read_secrets()
    assert "interlock-postgres-admin" not in stored_secrets
    assert PASSWORD.encode() not in map(b64decode, stored_secrets["team"].values())
    assert len(b64decode(stored_secrets["team"]["postgres-password"])) == 48

    pods = render_release((tmp_path / "my values.yaml").read_text()).pods()
    assert [name for name, pod in pods.items() if "postgres-admin" in json.dumps(pod)] == ["migrate"]
    [migration] = pods["migrate"]["containers"]
    assert "--admin=dbadmin" in migration["args"]
    assert migration["env"][0]["valueFrom"]["secretKeyRef"]["optional"]

    failed_run = run_script(POSTGRES_ADMIN_PASSWORD=PASSWORD, helm_arguments=["--no-such-flag"])
    assert failed_run.returncode == 1
    assert read_secrets() == stored_secrets

    run_script(POSTGRES_ADMIN_PASSWORD=PASSWORD, OWN_POSTGRES_PASSWORD="restored")
    assert b64decode(read_secrets()["team"]["postgres-password"]) == b"restored"


@pytest.mark.parametrize("team", [replace(TEAM, builds_image=True)])
@pytest.mark.parametrize(
    "helm_arguments", [["--set", "image=other:2"], ["--debug", "--set-string=image=other:2"]]
)
def test_the_image_that_helm_will_install_is_built(run_script, team, choices, helm_arguments, tmp_path):
    builder = tmp_path / "builder"
    builder.write_text('#!/bin/sh\necho "$@"\nexit 7\n')
    builder.chmod(0o755)
    variables = {secret.variable: "x" for secret in list_secrets(team, choices)}
    result = run_script(
        helm_arguments=helm_arguments, is_dry_run=False, INSTALL_BUILDER=str(builder), **variables
    )
    assert result.returncode == 7, result.stderr
    assert "-t other:2 ." in result.stdout


@pytest.mark.parametrize("team", [replace(TEAM, builds_image=True, helm_rollback_namespaces=["shop"])])
@pytest.mark.parametrize(
    "push_commands",
    [
        'echo "1: digest: $DIGEST size: 2"',
        'case $2 in --help) echo --digestfile ;; --digestfile) printf %s "$DIGEST" > "$3" ;; esac',
    ],
    ids=["docker", "podman"],
)
def test_tasks_get_the_digest_of_the_pushed_image(run_script, team, choices, push_commands, tmp_path):
    digest = f"sha256:{'b' * 64}"
    stand_ins = {
        "builder": f'[ "$1" = push ] || exit 0; {push_commands}',
        "helm": f'[ "$1" = upgrade ] || exec {HELM} "$@"; echo "$@"; exit 1',
    }
    (tmp_path / "bin").mkdir()
    for name, commands in stand_ins.items():
        (tmp_path / "bin" / name).write_text(f"#!/bin/sh\n{commands}\n")
        (tmp_path / "bin" / name).chmod(0o755)
    variables = {secret.variable: "x" for secret in list_secrets(team, choices)}
    variables |= {"PATH": f"{tmp_path}/bin:{os.environ['PATH']}", "INSTALL_BUILDER": "builder"}
    result = run_script(is_dry_run=False, DIGEST=digest, **variables)
    assert f"approvals.taskImage={team.image}@{digest}" in result.stdout, result.stderr


@pytest.mark.parametrize(("failures", "doctor_runs", "exit_code"), [(0, 1, 0), (1, 2, 0), (2, 2, 1)])
def test_the_doctor_gets_a_second_run_and_no_third(
    run_script, choices, tmp_path, failures, doctor_runs, exit_code
):
    # This cluster has no node, so stand-ins answer for what needs a pod.
    failing_doctor = f"echo doctor >> runs; [ $(wc -l < runs) -gt {failures} ]; exit"
    stand_ins = {
        "kubectl": f'case "$*" in *doctor) {failing_doctor} ;; esac; exec {shutil.which("kubectl")} "$@"',
        "helm": f'[ "$1" = upgrade ] || exec {HELM} "$@"',
        "sleep": "",
    }
    (tmp_path / "bin").mkdir()
    for name, commands in stand_ins.items():
        (tmp_path / "bin" / name).write_text(f"#!/bin/sh\n{commands}\n")
        (tmp_path / "bin" / name).chmod(0o755)
    variables = {secret.variable: "x" for secret in list_secrets(TEAM, choices)}
    result = run_script(is_dry_run=False, PATH=f"{tmp_path}/bin:{os.environ['PATH']}", **variables)
    assert result.returncode == exit_code, result.stderr
    assert (tmp_path / "runs").read_text().count("doctor") == doctor_runs


@pytest.mark.parametrize("namespaces", [[], ["shop", "data"], ["shop"]])
def test_a_move_keeps_the_pilots_limit_and_leaves_no_revision_of_it(
    run_script, choices, tmp_path, namespaces
):
    kubectl_cases = "*/pilot}) echo shop,7; exit ;; *' exec '* | *' rollout '*) exit ;;"
    stand_ins = {
        "kubectl": f'case "$*" in {kubectl_cases} esac; exec {shutil.which("kubectl")} "$@"',
        "helm": f'[ "$1" = upgrade ] || exec {HELM} "$@"; echo "$@" >> upgrades',
    }
    (tmp_path / "bin").mkdir()
    for name, commands in stand_ins.items():
        (tmp_path / "bin" / name).write_text(f"#!/bin/sh\n{commands}\n")
        (tmp_path / "bin" / name).chmod(0o755)
    limit = {"namespaces": namespaces, "strictNamespaces": True} if namespaces else {}
    values = yaml.safe_load((tmp_path / "my values.yaml").read_text())
    values["approvals"] |= limit | {"forges": {}}
    (tmp_path / "my values.yaml").write_text(yaml.safe_dump(values))
    variables = {secret.variable: "x" for secret in list_secrets(TEAM, choices)}
    variables["PATH"] = f"{tmp_path}/bin:{os.environ['PATH']}"
    result = run_script(is_dry_run=False, helm_arguments=["--dry-run=none"], **variables)
    if namespaces != ["shop"]:
        assert "set approvals.namespaces to [shop, 7]" in result.stderr
        assert not result.stdout
        return
    assert result.returncode == 0, result.stderr
    upgrades = (tmp_path / "upgrades").read_text().splitlines()
    assert ["pilot.moving" in upgrade for upgrade in upgrades] == [True, False, False]
    assert "--history-max 2" in upgrades[-1]
    for argument in ("--reuse-values", "--dry-run=0"):
        refusal = run_script(is_dry_run=False, helm_arguments=[argument], **variables)
        assert (refusal.returncode, f"leave out {argument}" in refusal.stderr) == (2, True)


@pytest.mark.parametrize("option", ["--help", "-h", "-hf"])
def test_asking_for_help_starts_no_program(choices, tmp_path, option):
    script = render_install_script(TEAM, choices, Path("values.yaml"), build_values(TEAM, choices))
    (tmp_path / "install.sh").write_text(script)
    command = [shutil.which("bash"), "install.sh", "--debug", option]
    empty_path = {"PATH": str(tmp_path)}
    result = subprocess.run(
        command, cwd=tmp_path, env=empty_path, capture_output=True, text=True, check=False
    )
    assert (result.returncode, result.stderr) == (0, "")
    assert result.stdout.startswith("usage: bash install.sh")


def test_helm_waits_longer_than_a_pod_may_finish_its_questions(choices):
    script = render_install_script(TEAM, choices, Path("values.yaml"), build_values(TEAM, choices))
    [timeout_minutes] = set(re.findall(r"--timeout (\d+)m", script))
    chat_pod = render_release(render_team_values(TEAM, choices)).pods()["chat"]
    assert int(timeout_minutes) * 60 > chat_pod["terminationGracePeriodSeconds"]
