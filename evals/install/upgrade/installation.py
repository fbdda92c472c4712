"""Installs the release with its own `init`, script, chart and image, and upgrades it by today's manual."""

from __future__ import annotations

import re
import secrets
import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

import yaml

from evals.install import page, stand_ins
from evals.install.client import Client
from evals.install.company import CHAT, Company, open_company
from evals.install.lab import BUILT, IMAGES, NAMESPACE, NODE_IP, Lab, conda_program, free_port, until
from evals.install.upgrade.log_store import open_log_store
from evals.install.upgrade.model import ScriptedModel
from evals.install.upgrade.shop import PRICES_MANIFEST, RUNBOOK, SHOP, run_prometheus
from evals.lab.cluster import report
from evals.lab.repairs.people import CHANNEL, COLLEAGUES, ON_CALL, SLACK_USERS, People
from evals.lab.scenarios import LabError
from evals.places import ROOT
from interlock.core.formats.mappings import merge_mappings
from tests.fakes import forges
from tests.fakes.openai_server import Json, serving

RELEASE_COMMIT = "3209f4960"
CLUSTER = "lab"
CHAT_PODS = ("interlock-chat-0", "interlock-chat-1")
APPROVALS_POD = "interlock-approvals-0"
FORGE_URL = "https://forge.example.com"
MANIFEST_PATH = "apps/prices.yaml"
_RELEASE_IMAGE = "registry.example.com/interlock:0.7.0"
_RELEASE_INIT_COMMAND = f"""
uvx --python 3.14 -c release/constraints.txt --from ./release interlock init --team ops.example.com \\
  --image {_RELEASE_IMAGE} --postgres 'postgresql://interlock@db.example.com/interlock?sslmode=require' \\
  --issuer https://id.example.com --approvers sre --askers engineering --ca ca.crt \\
  --slack --alert-channel {CHANNEL} --alert-audience sre --knowledge https://git.example.com/ops/runbooks.git \\
  --model openai:ops-gpt --model-url https://models.example.com/v1
"""
_WATCH_SECONDS = 60
"""In place of the product's ten minutes."""


@dataclass(frozen=True)
class Installation:
    """The pods, and what surrounds them. Slack, the model and the forge are stand-ins."""

    company: Company
    slack: Any
    model: ScriptedModel
    forge: forges.Forge
    people: People
    values: Json
    prometheus_port: int

    @property
    def lab(self) -> Lab:
        return self.company.lab

    def install_release(self) -> None:
        report("installing the release")
        self.company.make_database()
        script = (self.lab.home / "install-interlock.sh").read_text(encoding="utf-8")
        self.lab.variables |= dict.fromkeys(
            re.findall(r"GIT_\w+_READ_TOKEN", script), self.lab.variables["GIT_TOKEN"]
        )
        self.lab.kubectl("create", "namespace", NAMESPACE)
        self.lab.kubectl(
            "create", "secret", "generic", "forge", f"--from-literal=git-write-token={forges.WRITE_TOKEN}"
        )
        with run_prometheus(self.lab, self.prometheus_port, {}):  # the script ends with the doctor
            self._run_helm("INSTALL_CHART=release/deploy/chart bash install-interlock.sh")
        for name in SLACK_USERS:
            self.open_session(name)

    def upgrade_release(self) -> None:
        """Check the settings, back up and upgrade, as the changelog says. Only the image is new in the values."""
        report("upgrading")
        self.lab.kubectl("exec", CHAT_PODS[0], "--", "interlock", "config", "check")
        self.lab.shell(page.block("Back up"))
        self.values["image"] = IMAGES[1]
        self._run_helm(page.block("Upgrade"))

    def open_session(self, name: str, service: str = CHAT) -> Client:
        client = self.company.client()
        client.sign_in(service, name)
        return client

    def run_interlock(self, pod: str, *arguments: str) -> str:
        """Return all output of a command in a pod. The last line has its exit code."""
        command = shlex.join(["kubectl", "-n", "interlock", "exec", pod, "--", "interlock", *arguments])
        return self.lab.shell(f"set +e; {command} 2>&1; echo exit $?").strip()

    def propose_change(self, action: str, args: Json) -> str:
        """Request a change, and return its id once it waits for approval."""
        body = {"action": action, "args": args, "reason": "the load grows"}
        response = self.open_session(ON_CALL).post(f"{CHAT}/api/v1/changes", body)
        change_id = response.json().get_text("id")
        if not change_id:
            raise LabError(f"{action} was refused: {response.text}")
        change = self.wait_for_next_state(change_id, "REQUESTED")
        if change["state"] != "PROPOSED":
            raise LabError(f"{action} is {change['state']}: {change['note']}")
        return change_id

    def execute_change(self, change_id: str) -> str:
        """Let as many colleagues approve as the change needs, and return its final state."""
        for name in COLLEAGUES:
            if self.people.read_change(change_id)["state"] == "PROPOSED":
                self.people.approve_change(change_id, name)
        change = self.wait_for_next_state(change_id, "APPROVED", "CLAIMED")
        report(f"{change_id} is {change['state']}: {change['note']}")
        return str(change["state"])

    def wait_for_next_state(self, change_id: str, *passing_states: str) -> Json:
        until(change_id, lambda: self.people.read_change(change_id)["state"] not in passing_states, 400)
        return self.people.read_change(change_id)

    def _run_helm(self, command: str) -> None:
        (self.lab.home / "values.yaml").write_text(yaml.safe_dump(self.values), encoding="utf-8")
        self.lab.shell(command)
        self.company.wait_for_ingress()
        until("Slack's sockets", lambda: len(self.slack.app.sockets) >= len(CHAT_PODS))


def load_release_image(lab: Lab) -> None:
    """Unpack the release into the user's folder, and give its image to the node."""
    lab.shell(
        f"mkdir release; git -C {shlex.quote(str(ROOT))} -c tar.umask=022 archive {RELEASE_COMMIT} | tar -xC release"
    )
    if lab.has_image(_RELEASE_IMAGE):
        return
    report("building the release's image")
    archive = lab.shell("release/evals/lab/kit/interlock.sh").strip()
    lab.kit("load.sh", archive)
    lab.tag_image(BUILT, _RELEASE_IMAGE)


@contextmanager
def prepare_installation(lab: Lab, model: ScriptedModel, log_line_count: int) -> Iterator[Installation]:
    """Start everything but Interlock."""
    files = {
        MANIFEST_PATH: PRICES_MANIFEST.read_bytes(),
        "apps/kustomization.yaml": b"resources: [prices.yaml]\n",
    }
    with (
        open_log_store(lab, log_line_count) as log_source,
        open_company(lab) as company,
        serving(model.answer_request) as model_server,
        forges.forge_server("gitea", files) as forge,
        stand_ins.git_server(company, RUNBOOK),
        stand_ins.slack(company, "unused@example.com") as (slack, slack_values),
    ):
        lab.variables["MODEL_KEY"] = f"lab-{secrets.token_hex(16)}"
        company.publish("models", urlsplit(model_server.url).port or 0)
        company.publish("forge", urlsplit(forge.url).port or 0)
        forge.url = FORGE_URL
        for name, user in SLACK_USERS.items():
            slack.add_user(user, name=name, email=f"{name}@example.com")
        slack.add_channel(CHANNEL, *SLACK_USERS.values(), "U0BOT", kind="groups")
        prometheus_port = free_port()
        lab.kit("expose.sh", str(prometheus_port))
        values = _build_release_values(lab, slack_values)
        values["prometheus"] = {"url": f"http://{NODE_IP}:{prometheus_port}"}
        values["settings"]["logs"] = {"sources": {"opensearch": log_source}}
        try:
            yield Installation(
                company,
                slack,
                model,
                forge,
                people=People(company),
                values=values,
                prometheus_port=prometheus_port,
            )
        finally:
            lab.uninstall_release("database", SHOP)


def _build_release_values(lab: Lab, slack_values: Json) -> Json:
    """Return what the release's `init` writes, with the way to Slack's stand-in, a forge and a shorter watch."""
    (lab.home / "bin/uvx").symlink_to(conda_program("uv", "uv").with_name("uvx"))
    lab.variables["UV_CACHE_DIR"] = str(lab.folder / "uv")
    lab.shell(_RELEASE_INIT_COMMAND)
    written_values = yaml.safe_load((lab.home / "values.yaml").read_text(encoding="utf-8"))
    values: Json = merge_mappings(written_values, slack_values)
    values["settings"]["approvals"] = {"watch_seconds": _WATCH_SECONDS}
    forge = {
        "kind": "gitea",
        "url": FORGE_URL,
        "repositories": [forges.REPOSITORY],
        "secret": "forge",
        "editable": [{"repository": forges.REPOSITORY, "paths": ["apps"]}],
    }
    values["approvals"]["forges"] = {"git": forge}
    return values
