"""Starts the sources that a team has before it installs: Prometheus, Loki with a login, and Gitea with Argo CD."""

from __future__ import annotations

import json
import secrets
import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import urlsplit

from evals.install import stand_ins
from evals.install.company import Company
from evals.install.gitops import deploy_applications
from evals.install.lab import BROKEN, NODE_IP, Lab, of_tests
from evals.lab.gitops import GitOps, open_gitops
from interlock.surfaces.cli.discovery.repositories import DiscoveredForge

GIT_ORIGIN = "https://git.example.com"
TENANT = "payments"
WRITE_TOKEN = DiscoveredForge(GIT_ORIGIN, "gitea", ()).token_variable.replace("_TOKEN", "_WRITE_TOKEN")
READ_TOKEN = WRITE_TOKEN.replace("_WRITE_", "_READ_")
"""The variables from which the install script takes the Git tokens."""


@contextmanager
def open_stores(lab: Lab) -> Iterator[None]:
    """Run Prometheus in the cluster, and Loki's stand-in behind a Service.

    The stand-in wants a token and a tenant, and has one line that no pod has logged.
    """
    lab.variables["LOKI_TOKEN"] = secrets.token_hex(16)
    loki = of_tests("fakes.loki_server").Loki(multi_tenant=True, token=lab.variables["LOKI_TOKEN"])
    labels = {"namespace": BROKEN, "pod": "ledger-0", "level": "error"}
    loki.push(time.time_ns(), stand_ins.STORE_QUOTATIONS[1], TENANT, **labels)
    with of_tests("fakes.http_service").served(loki) as loki_url:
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
    with open_gitops(company.lab.cluster, "platform", keep=True) as gitops:
        publish_repository(company, gitops)
        gitops.commit({"runbooks/price-list.md": stand_ins.RUNBOOK}, "Add a runbook")
        deploy_applications(company, gitops, f"{GIT_ORIGIN}/{gitops.repository}.git")
        yield gitops


def publish_repository(company: Company, gitops: GitOps) -> None:
    """Serve Gitea through the ingress, and give Argo CD its login for that address."""
    lab = company.lab
    company.publish("git", urlsplit(gitops.url).port or 0)
    company.wait_for(f"{GIT_ORIGIN}/api/healthz")
    state = lab.folder / "run"
    (state / "gitops/ingress.sock").symlink_to(state / f"port-{company.port}.sock")
    shutil.copy(lab.home / "ca.crt", state / "gitops/tmp/git.example.com")
    login = json.loads(lab.kubectl("-n", "argocd", "get", "secret/gitea", "-o=json"))
    login["metadata"] = {"name": "gitea-ingress", "labels": login["metadata"]["labels"]}
    login["stringData"] = {"url": GIT_ORIGIN}
    lab.kubectl("-n", "argocd", "apply", "-f", "-", stdin=json.dumps(login))
