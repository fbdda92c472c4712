"""Plays `month.yaml` through the product: intake, triage by a script, request, approval, executor and follow-up.

Each event happens now, and the records are then made older. Signed records, evidence and the audit log keep their times.
"""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Literal

import yaml
from pydantic import Field

from evals.coding_agent.repository import NAMESPACE, REGISTRY, build_deployment, commit_values
from evals.relay.seat import Json
from evals.runner import opened
from evals.team.notes import ask_and_confirm
from interlock.agent.changes.offers.requests import request_offered_change
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.runtime import Runtime
from interlock.approvals.gate.decisions import Approver
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.identity.oidc import Claims
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.identity.tokens import Tokens
from interlock.core.policy.change_rules import STARTING_SWITCHES
from interlock.core.settings import Settings
from interlock.core.settings.load import resolve_cache_dir
from interlock.core.store.tables import metadata
from interlock.core.strict_model import StrictModel
from tests.agent.incidents.conftest import alert
from tests.fakes import http_service
from tests.fakes.openai_server import serving
from tests.fakes.rolling_kube import RollingKube
from tests.support.follow_ups import FollowUpClock
from tests.support.on_call import Metrics, Play, ShiftModel
from tests.support.slack_incidents import post_alerts

REPOSITORY = "platform-config"
_ENGINEER = "person:dee"
_REQUESTER, *_APPROVERS = (Principal(f"oidc:{name}", groups=("sre",)) for name in ("ana", "ben", "cy"))
_SYMPTOM = {"title": "failed requests a minute", "query": "requests_failed", "at_most": 5}
_TIME_TO_REACT = timedelta(minutes=12)
_SECONDS_PATTERN = re.compile(r"20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d")


class Event(StrictModel):
    """A commit of `values`, a note, or an alert with its finding and perhaps the values of its `fix`."""

    day: float
    commit: str = ""
    environment: str = "prod"
    values: dict[str, Json] = Field(default_factory=dict)
    note: str = ""
    about: str = ""
    alert: str = ""
    workload: str = ""
    log: str = ""
    finding: str = ""
    fix: Json = Field(default_factory=dict)
    by_undo: bool = False
    outcome: Literal["held", "not_helped", "waiting"] = "held"


class Month(StrictModel):
    """`workloads` has the first values of prod, and `staging` what differs there."""

    workloads: dict[str, Json]
    staging: Json
    instructions: dict[str, str]
    events: list[Event]


@dataclass
class Company:
    """`token` lets an ordinary engineer read. `summary` has a plain line for each record."""

    folder: Path
    kube: RollingKube
    token: str = ""
    summary: list[str] = field(default_factory=list)


@contextmanager
def open_company(folder: Path) -> Iterator[Company]:
    """Build the repository, `state` and `interlock.yaml` in a new folder. The cluster runs until the block ends."""
    month = Month.model_validate(yaml.safe_load(Path(__file__).with_name("month.yaml").read_bytes()))
    (folder / REPOSITORY).mkdir(parents=True)
    model = ShiftModel()
    metrics = Metrics()
    with RollingKube() as kube, http_service.served(metrics.answer_request) as metrics_url:
        company = Company(folder, kube)
        settings = _build_settings(month, company)
        settings["metrics"] = {"sources": {"main": {"url": metrics_url}}}
        (folder / "interlock.yaml").write_text(json.dumps(settings))
        with ExitStack() as stack:
            model_url = stack.enter_context(serving(model.reply)).url
            scripted_model = {"url": model_url, "key_variable": "MODEL_KEY"}
            settings["agent"] = {
                "model": "openai:gpt-5",
                "models": {"openai:gpt-5": scripted_model},
                "repair": False,
            }
            del settings["knowledge"]  # The scripted triage reads no code.
            environment = {"MODEL_KEY": "scripted-model-key"}
            cache = resolve_cache_dir(os.environ)
            runtime = stack.enter_context(
                opened(folder, cache=cache, environment=environment, settings=Settings(settings))
            )
            _MonthPlayer(company, runtime, model, metrics).play_month(month)
            tokens = Tokens(runtime.store, SystemClock())
            company.token, _ = tokens.create(
                _ENGINEER, scopes=["read"], lifetime=timedelta(days=7), kind="person"
            )
        yield company


def _build_settings(month: Month, company: Company) -> Json:
    cluster = {"url": company.kube.url}
    access = {"ask": ["sre", f"user:{_ENGINEER}"], "approve": ["sre"], "operate": ["sre"]}
    return {
        "clusters": {"named": {"prod": cluster}, "default": "prod"},
        "knowledge": {"sources": [{"path": str(company.folder / REPOSITORY)}]},
        "rendering": {"deployed": ["overlays/*"]},
        "identity": {"oidc": {"issuer": "https://login.example.com", "audience": "interlock"}},
        "policy": {"access": access, "changes": dict(STARTING_SWITCHES)},
        "approvals": {
            "enabled": True,
            "steps": True,
            "url": "https://approvals.example.com",
            "clusters": {"prod": {"write": cluster, "rights": "policy"}},
            "edits": {"kinds": {"deployments.apps": {"verbs": ["patch"]}}},
            "verify_seconds": 5,
            "stable_seconds": 0,
        },
        "team": {"instructions": {name: {"text": text} for name, text in month.instructions.items()}},
    }


@dataclass
class _MonthPlayer:
    company: Company
    runtime: Runtime
    model: ShiftModel
    metrics: Metrics
    values: Json = field(default_factory=dict)
    """By environment and workload, as in Git."""
    day: float = 0

    def play_month(self, month: Month) -> None:
        now = datetime.now(UTC)
        for person in (_REQUESTER, *_APPROVERS):
            name = person.id.removeprefix("oidc:")
            profile: Json = {"email": f"{name}@example.com", "email_verified": True, "name": name.title()}
            claims = Claims(name, person.groups, 0, None, "", profile)
            LastSignIns(self.runtime.store, SystemClock()).record_signin(claims)
        self.values["prod"] = {name: dict(values) for name, values in month.workloads.items()}
        self.values["staging"] = {name: values | month.staging for name, values in month.workloads.items()}
        self.company.summary += [f"Standing instruction: {text}" for text in month.instructions.values()]
        self.day = month.events[0].day + 1
        first_commit = Event(
            day=self.day, commit="import manifests", values={name: {} for name in month.workloads}
        )
        for event in (first_commit, *month.events):
            self._age_records(timedelta(days=self.day - event.day))
            at = now - timedelta(days=event.day)
            if event.commit:
                line = self._commit_values(event, at)
            elif event.note:
                ask_and_confirm(self.runtime, _REQUESTER, f"remember about {event.about}: {event.note}")
                line = f"NOTE about {event.about}: {event.note}"
            else:
                line = self._play_incident(event)
            self.company.summary.append(f"{at:%d %b} {line}")

    def _commit_values(self, event: Event, at: datetime) -> str:
        changes = [
            f"{name} {self._describe_change(event, name, values)}" for name, values in event.values.items()
        ]
        for name, values in event.values.items():
            self.values[event.environment][name] |= values
            if event.environment == "prod":
                self.company.kube.apply_deployment(
                    NAMESPACE, build_deployment(name, self.values["prod"][name])
                )
        commit_values(self.company.folder / REPOSITORY, self.values, event.commit, at)
        return f"COMMIT {event.commit!r} ({event.environment}): {'; '.join(changes)}"

    def _describe_change(self, event: Event, name: str, values: Json) -> str:
        old_values = {"liveness_timeout": 1} | self.values[event.environment][name]
        return ", ".join(f"{key} {old_values[key]} -> {value}" for key, value in values.items())

    def _play_incident(self, event: Event) -> str:
        kube = self.company.kube
        pods = [
            name for plural, _, name in kube.objects if plural == "pods" and name.startswith(event.workload)
        ]
        started_at = datetime.now(UTC)
        kube.logs[pods[0], False] = f"{started_at.isoformat()} {event.log}\n"
        calls: list[tuple[str, Json]] = [("pod_logs", {"namespace": NAMESPACE, "pod": pods[0]})]
        if event.fix:
            calls.append(
                ("kubernetes_get", {"kind": "deployment", "namespace": NAMESPACE, "name": event.workload})
            )
            offer = {"steps": list(self._iter_fix_steps(event)), "reason": event.finding, "symptom": _SYMPTOM}
            calls.append(("offer_fix", offer))
        self.metrics.set_step(_SYMPTOM["query"], 240, 240)
        self.model.play = Play(f"{event.finding} [CITE].", tuple(calls))
        labels = {"namespace": NAMESPACE, "deployment": event.workload}
        firing_alert = alert(event.alert, labels=labels, startsAt=started_at.isoformat())
        post_alerts(self.runtime, firing_alert, has_chat=False)
        self._age_records(_TIME_TO_REACT)
        firing_alert["startsAt"] = (started_at - _TIME_TO_REACT).isoformat()
        line = f"INCIDENT {event.alert} in prod: {event.finding}."
        if event.fix:
            line += f" Change: {self._describe_change(event, event.workload, event.fix)}."
            self._play_fix(event, firing_alert)
            line += {
                "held": " It was approved, ended the fault and HELD.",
                "not_helped": " It was approved and DID NOT HELP.",
                "waiting": " It WAITS FOR APPROVAL, and the incident is STILL OPEN.",
            }[event.outcome]
        if event.outcome != "waiting":
            self._resolve_alert(firing_alert)
            kube.logs[pods[0], False] = ""
        return line

    def _iter_fix_steps(self, event: Event) -> Iterator[Json]:
        target = {"kind": "Deployment", "namespace": NAMESPACE, "name": event.workload}
        if event.by_undo:
            revision = self.company.kube.objects["deployments", NAMESPACE, event.workload]["metadata"][
                "generation"
            ]
            yield {"action": "rollout-undo", "args": target | {"revision": revision - 1}}
            return
        for key, value in event.fix.items():
            action, args = _translate_value(event.workload, key, value)
            yield {"action": action, "args": target | args}

    def _play_fix(self, event: Event, firing_alert: Json) -> None:
        approvals = self.runtime.approvals
        assert approvals
        assert approvals.workflow
        assert approvals.worker
        (incident,) = IncidentClient(self.runtime).incidents.list(limit=1)
        turn = self.runtime.conversations.find_latest_turn(incident.conversation)
        assert turn, incident.problem
        assert turn.answer.offers, self.model.play.results
        change, _ = request_offered_change(self.runtime, _REQUESTER, turn.reference, 0)
        clock = FollowUpClock(self.runtime)
        change = clock.passes(0.05, change.id)
        assert change.state == "PROPOSED", change.note
        if event.outcome == "waiting":
            return
        for person in _APPROVERS:
            if approvals.change_client.get_redacted_change(change.id).state == "PROPOSED":
                approver = Approver(
                    ResolvedPrincipal(person, alias=person.id, known=False), clock.now, "", "web"
                )
                approvals.workflow.submit_decision(
                    approver, change.id, change.digest, "approve", "read the diff"
                )
        approvals.worker.run_single_pass()
        if event.outcome == "held":
            self.metrics.set_step(_SYMPTOM["query"], 240, 1, delay=15)
            self._resolve_alert(firing_alert)
        clock.passes(0.1, change.id)
        change = clock.watch_change(24, change.id)
        assert change.follow_up, change.note
        assert change.follow_up.stage == event.outcome, (change.note, change.follow_up)

    def _resolve_alert(self, firing_alert: Json) -> None:
        if firing_alert["status"] == "firing":
            firing_alert |= {"status": "resolved", "endsAt": datetime.now(UTC).isoformat()}
            post_alerts(self.runtime, firing_alert, has_chat=False)

    def _age_records(self, age: timedelta) -> None:
        self.day -= age / timedelta(days=1)

        def age_times(text: object) -> object:
            if not isinstance(text, str):
                return text
            return _SECONDS_PATTERN.sub(lambda time: f"{datetime.fromisoformat(time[0]) - age:%FT%T}", text)

        for key, raw in self.company.kube.objects.items():
            self.company.kube.objects[key] = json.loads(str(age_times(json.dumps(raw))))
        with self.runtime.store.write() as connection:
            database = connection.connection.driver_connection
            assert database
            database.create_function("age_times", 1, age_times)
            for table in metadata.tables.keys() - {"audit", "checkpoint", "evidence", "signin"}:
                for column in metadata.tables[table].columns.keys():  # noqa: SIM118 - it iterates over columns
                    condition = f"typeof(\"{column}\") = 'text' AND \"{column}\" LIKE '%-__T__:%'"
                    database.execute(
                        f'UPDATE "{table}" SET "{column}" = age_times("{column}") WHERE {condition}'
                    )


def _translate_value(workload: str, key: str, value: object) -> tuple[str, Json]:
    """Return the action and the arguments that set one of a workload's values."""
    if key == "replicas":
        return "scale", {"replicas": value}
    if key == "tag":
        return "set-image", {"container": "app", "image": f"{REGISTRY}/{workload}:{value}"}
    if key in ("cpu", "memory"):
        return "set-resources", {"container": "app", "limits": {key: value}}
    container: Json = {"name": "app", "env": [{"name": key, "value": value}]}
    if key == "liveness_timeout":
        container = {"name": "app", "livenessProbe": {"timeoutSeconds": value}}
    return "patch-object", {"fields": {"spec": {"template": {"spec": {"containers": [container]}}}}}
