"""Starts the sources that a team has before it installs: Prometheus, Loki with tenants, and Gitea with Argo CD."""

from __future__ import annotations

import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import urlsplit

import httpx  # noqa: TID251 - fills the lab's Loki

from evals.install import stand_ins
from evals.install.company import Company
from evals.install.gitops import deploy_applications
from evals.install.lab import BROKEN, NODE_IP, Lab, of_tests
from evals.lab.gitops import GitOps, open_gitops

GIT_ORIGIN = "https://git.example.com"
TENANT = "payments"


@contextmanager
def open_stores(lab: Lab) -> Iterator[None]:
    """Run Prometheus in the cluster, and Loki behind a Service. Loki has one line that no pod has logged."""
    with of_tests("tools.logs.real_servers").loki() as loki_url:
        stream = {
            "stream": {"namespace": BROKEN, "pod": "ledger-0", "level": "error"},
            "values": [[str(time.time_ns()), stand_ins.STORE_QUOTATIONS[1]]],
        }
        with httpx.Client(base_url=loki_url, headers={"x-scope-orgid": TENANT}, trust_env=False) as loki:
            loki.post("/loki/api/v1/push", json={"streams": [stream]}).raise_for_status()
        port = str(urlsplit(loki_url).port)
        lab.kit("expose.sh", port)
        lab.kit("load.sh", lab.kit("images.sh", "prometheus").strip())
        manifest = Path(__file__).with_suffix(".yaml").read_text(encoding="utf-8")
        manifest = manifest.replace("@NODE_IP@", NODE_IP).replace("@LOKI_PORT@", port)
        lab.kubectl("create", "namespace", "monitoring")
        lab.kubectl("-n", "monitoring", "apply", "-f", "-", stdin=manifest)
        lab.kubectl("-n", "monitoring", "wait", "pod/stores", "--for=condition=Ready", "--timeout=180s")
        yield


@contextmanager
def open_repository(company: Company) -> Iterator[GitOps]:
    """Yield a private repository with a runbook. Argo CD deploys it through the ingress, over TLS."""
    lab = company.lab
    with open_gitops(lab.cluster, "platform", keep=True) as gitops:
        company.publish("git", urlsplit(gitops.url).port or 0)
        company.wait_for(f"{GIT_ORIGIN}/api/healthz")
        state = lab.folder / "run"
        (state / "gitops/ingress.sock").symlink_to(state / f"port-{company.port}.sock")
        shutil.copy(lab.home / "ca.crt", state / "gitops/tmp/git.example.com")
        lab.kubectl(
            "-n", "argocd", "patch", "secret/gitea", "--patch", f"stringData: {{url: '{GIT_ORIGIN}'}}"
        )
        gitops.commit({"runbooks/price-list.md": stand_ins.RUNBOOK}, "Add a runbook")
        deploy_applications(company, gitops, f"{GIT_ORIGIN}/{gitops.repository}.git")
        yield gitops
