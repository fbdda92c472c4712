"""A service whose workloads had incidents, approved fixes and notes, with the repository that deploys them."""

import re
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime

import anyio
import yaml
from mcp import Client

from evals.team.notes import ask_and_confirm
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.intake.alerts.alert import extract_alerts
from interlock.approvals.gate.decisions import Approver
from interlock.approvals.record.follow_ups import FollowUpStore, Progress
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.identity.people import ResolvedPrincipal
from interlock.surfaces.mcp.caller import McpCaller
from interlock.surfaces.mcp.server import build_server, list_configured_default_tools
from interlock.surfaces.mcp.settings import McpSettings
from tests.agent.incidents.conftest import alert, webhook
from tests.fakes.changing import ANA, BO, CY, bundle, sections
from tests.fakes.rolling_kube import RollingKube
from tests.support.demo_runtime import TRIAGE_READS, opened
from tests.support.git_files import commit_files
from tests.support.incidents import SENDER, create_incident_worker

SENDER_RULE = '@id("sender") permit(principal == Interlock::Service::"svc:alertmanager", action, resource);'


def forbid_reads(person, condition, rule_id="limit"):
    return (
        f'@id("{rule_id}") forbid(principal == Interlock::Person::"{person}", '
        f'action == Interlock::Action::"read", resource) when {{ {condition} }};'
    )


def forbid_tools(tool_by_person):
    return "\n".join(
        forbid_reads(person, f'context.tool == "{tool}"', f"no-{tool}")
        for person, tool in tool_by_person.items()
    )


def build_container(memory, password="otter-9Xk2v7Qp"):
    variables = [{"name": "DB_PASSWORD", "value": password}]
    return {"resources": {"limits": {"memory": memory, "cpu": "1"}}, "env": variables}


def render_deployment(namespace, name, memory):
    labels = {"app": name}
    containers = [{"name": "app", "image": f"{name}:1", **build_container(memory)}]
    template = {"metadata": {"labels": labels}, "spec": {"containers": containers}}
    spec = {"replicas": 2, "selector": {"matchLabels": labels}, "template": template}
    metadata = {"name": name, "namespace": namespace}
    return yaml.safe_dump({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec})


@dataclass
class Team:
    runtime: object
    repository: object
    kube: RollingKube

    def send_alert(self, namespace, name, title="OutOfMemory", status="firing"):
        """Return the incident after its triage."""
        client = IncidentClient(self.runtime)
        times = {"startsAt": "2026-01-03T03:00:00Z"}
        if status == "resolved":
            times["endsAt"] = datetime.now(UTC).isoformat()
        labels = {"namespace": namespace, "deployment": name}
        (group,) = extract_alerts(webhook(alert(title, labels=labels, status=status, **times)))
        (incident_id,) = client.receive_alerts(group.members, SENDER).incidents
        worker = create_incident_worker(self.runtime, client)
        while worker.run_next_due_job():
            pass
        return client.incidents.get(incident_id)

    def request_change(self, action, args, conversation=""):
        approvals = self.runtime.approvals
        change = approvals.change_client.request_change(
            Principal(CY), action, {"cluster": "toy", **args}, reason="fix", conversation=conversation
        )
        approvals.worker.run_single_pass()
        return approvals.change_client.get(Principal(CY), change.id)

    def fix_incident(self, namespace, name, action, args, *, stage="held", title="OutOfMemory"):
        """Run a change in the thread of a new incident, give it a verdict, and end the incident."""
        incident = self.send_alert(namespace, name, title)
        change = self.request_change(action, args, incident.thread_conversation)
        assert change.state == "PROPOSED", change.note
        for person in (BO, ANA)[: change.card.need["quorum"]]:
            principal = ResolvedPrincipal(Principal(person), alias=person, known=True)
            approver = Approver(principal, datetime.now(UTC), "", "web")
            self.runtime.approvals.workflow.submit_decision(approver, change.id, change.digest, "approve", "")
        self.runtime.approvals.worker.run_single_pass()
        follow_ups = FollowUpStore(self.runtime.store, SystemClock())
        progress = Progress().copy_with_milestone(stage, datetime.now(UTC), "The verdict.")
        with self.runtime.store.write() as connection:
            follow_ups.create_follow_up(connection, change.id)
            follow_ups.save(connection, change.id, progress, ended=True)
        self.send_alert(namespace, name, title, "resolved")
        change = self.runtime.approvals.change_client.get(Principal(CY), change.id)
        assert change.state == "SUCCEEDED", change
        return incident, change

    def raise_memory(self, namespace, name="prices", **options):
        return self.fix_incident(namespace, name, "set-resources", build_raise(namespace, name), **options)

    def save_note(self, text):
        return ask_and_confirm(self.runtime, Principal(CY), f"remember that {text}")

    def call_tool(self, person, name, **arguments):
        """Return the text of an MCP result."""
        server = build_server(
            lambda: self.runtime,
            self.runtime.settings.get_section(McpSettings),
            identify=lambda _: McpCaller(Principal(person), service_url="https://interlock.example"),
            extra_default_tools=list_configured_default_tools(self.runtime.settings),
            has_store=True,
        )

        async def call_server():
            async with Client(server) as client:
                return await client.call_tool(name, arguments)

        return anyio.run(call_server).content[0].text


def build_raise(namespace, name):
    return {
        "kind": "Deployment",
        "namespace": namespace,
        "name": name,
        "container": "app",
        "limits": {"memory": "192Mi"},
    }


@contextmanager
def open_team(
    folder, rules="", places=("deploy/shop", "deploy/vault"), model=None, edits=None, **more_settings
):
    """`prices` and `cart` run with 48Mi in two namespaces, and Git has 192Mi. A place ends in its namespace."""
    repository = folder / "gitops"
    files = {
        f"{place}/{name}.yaml": render_deployment(place.rpartition("/")[2], name, "192Mi")
        for place in places
        for name in ("prices", "cart")
    }
    commit_files(repository, files)
    with RollingKube() as kube:
        for namespace in ("shop", "vault"):
            for name in ("prices", "cart"):
                kube.deploy(namespace, name, **build_container("48Mi"))
        settings = sections(
            kube.url,
            bundle(folder / "policy", extra=TRIAGE_READS + SENDER_RULE + rules),
            steps=True,
            edits=edits or {},
        )
        settings |= {"knowledge": {"folders": [str(repository)]}, **more_settings}
        with opened(folder, folder.parent / "cache", settings, replay=None, model=model) as runtime:
            yield Team(runtime, repository, kube)


def mask_ids_and_times(result):
    return re.sub(r"\b(?:DATA|inc_|note_|chg-|ev_) ?\w+|\d\d:\d\d[:\d.]*|\d+s ago", "", result)
