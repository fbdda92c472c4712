"""The Helm task loses no claim, with real Helm, the task's own Role and a Kubernetes that knows `whenScaled`.

After each refusal, Helm alone makes the same rollback, and must lose a claim. `prove-actions` runs this file.
"""

import os
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml

from interlock.approvals.settings import ApprovalsSettings
from interlock.approvals.tasks.manifests import build_task_manifests
from interlock.approvals.tasks.programs import TaskFailed
from interlock.approvals.tasks.programs.helm import rollback
from tests.approvals.tasks.gate import IMAGE
from tests.approvals.tasks.helm_cases import CASES
from tests.core.assessment.objects import patch_object
from tests.support.chart import HELM
from tests.support.cluster.harness import MERGE
from tests.support.cluster.run import run_current_cluster

pytestmark = [pytest.mark.prove, pytest.mark.system]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    assert HELM, "no helm: run make test-deps"
    with run_current_cluster(tmp_path_factory.mktemp("cluster")) as current_cluster:
        yield current_cluster


class InstalledRelease:
    """The release `store` in a namespace of its own."""

    def __init__(self, cluster, namespace, folder, server_side):
        self.cluster = cluster
        self.namespace = namespace
        self.folder = folder
        self._apply_flags = [f"--server-side={server_side}", f"--force-conflicts={server_side}"]
        cluster.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}})
        cluster.wait_for(lambda: cluster.list("v1", "ServiceAccount", namespace), "the default account")

    def run_helm(self, *arguments):
        command = [HELM, *arguments, *self._apply_flags, f"--namespace={self.namespace}"]
        environment = {"HOME": str(self.folder), "KUBECONFIG": str(self.cluster.kubeconfig)}
        result = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        assert result.returncode == 0, result.stderr

    def install_case(self, case):
        chart = self.folder / "chart"
        (chart / "templates").mkdir(parents=True)
        (chart / "Chart.yaml").write_text("{apiVersion: v2, name: store, version: 1.0.0}")
        for documents in (case.target, case.current):
            (chart / "templates/objects.yaml").write_text(yaml.safe_dump_all(self._place_objects(documents)))
            self.run_helm("upgrade", "--install", "store", str(chart))
        self.cluster.apply(self._place_objects(case.neighbours))
        if case.live_patch:
            path = f"/apis/apps/v1/namespaces/{self.namespace}/statefulsets/db"
            self.cluster.must("PATCH", path, case.live_patch, content_type=MERGE)
        self.cluster.wait_for(
            lambda: len(self.collect_claim_uids()) == 3 and self.is_settled(), "three claims"
        )

    def is_settled(self):
        databases = self.cluster.list("apps/v1", "StatefulSet", self.namespace)
        pods = self.cluster.list("v1", "Pod", self.namespace)
        return len(pods) == sum(database["spec"]["replicas"] for database in databases)

    def collect_claim_uids(self):
        claims = self.cluster.list("v1", "PersistentVolumeClaim", self.namespace)
        return {claim["metadata"]["uid"] for claim in claims if "deletionTimestamp" not in claim["metadata"]}

    def write_task_account(self):
        """Create the task's account with its Role, and write the files that its pod would have."""
        task_settings = {"rollback": {"uses": "helm-rollback", "namespace": self.namespace}}
        settings = ApprovalsSettings.model_validate({"task_image": IMAGE, "tasks": task_settings})
        [task] = settings.task_catalogue.load_all_tasks()
        manifests = build_task_manifests([task], namespace="ops", account="approvals")
        self.cluster.apply(manifest for manifest in manifests if manifest["metadata"]["name"] == task.account)
        kubeconfig = self.cluster.service_account_kubeconfig(self.namespace, task.account)
        [login] = yaml.safe_load(kubeconfig.read_text())["users"]
        (self.folder / "token").write_text(login["user"]["token"])
        (self.folder / "namespace").write_text(self.namespace)
        shutil.copy(self.cluster.ca_file, self.folder / "ca.crt")

    def _place_objects(self, documents):
        return [patch_object(document, metadata={"namespace": self.namespace}) for document in documents]


@pytest.fixture
def job_environment(cluster, tmp_path, monkeypatch):
    variables = {
        "HOME": str(tmp_path),
        "PATH": f"{Path(HELM).parent}:{os.environ['PATH']}",
        "KUBERNETES_SERVICE_HOST": "127.0.0.1",
        "KUBERNETES_SERVICE_PORT": str(cluster.ports["api"]),
        "PARAM_RELEASE": "store",
        "PARAM_SEEN_AT": "2999-01-01T00:00:00Z",
        "PARAM_FROM_REVISION": "newest",
        "PARAM_TO_REVISION": "previous",
    }
    for name, value in variables.items():
        monkeypatch.setenv(name, value)


@pytest.mark.usefixtures("job_environment")
@pytest.mark.parametrize("server_side", ["true", "false"])
@pytest.mark.parametrize("name", CASES)
def test_the_task_refuses_the_rollbacks_with_which_helm_loses_a_claim(cluster, name, server_side, tmp_path):
    release = InstalledRelease(cluster, f"{name}-{server_side}", tmp_path, server_side)
    release.write_task_account()
    release.install_case(CASES[name])
    claim_uids = release.collect_claim_uids()
    if CASES[name].loses_claims:
        with pytest.raises(TaskFailed, match="nothing was changed, because the rollback would delete data"):
            rollback(tmp_path)
        assert release.collect_claim_uids() == claim_uids
        release.run_helm("rollback", "store", "1")
        cluster.wait_for(lambda: claim_uids - release.collect_claim_uids(), "a lost claim")
    else:
        output = rollback(tmp_path)
        cluster.wait_for(release.is_settled, "the pods of the earlier revision")
        assert release.collect_claim_uids() >= claim_uids
        assert ("/db (capacity)" in output) == (name == "retained")
        assert output.splitlines()[-1].startswith("interlock-undo")
