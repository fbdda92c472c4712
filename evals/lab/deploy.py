"""Deploys scenarios, breaks them, and deletes their namespaces. It touches no namespace that it did not create."""

from __future__ import annotations

import json
import secrets
import shlex
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager

import yaml

from evals.lab.charts import run_helm
from evals.lab.cluster import Cluster, report
from evals.lab.programs import uninterrupted
from evals.lab.scenarios import App, Command, Condition, Edit, HelmCommand, LabError, Scenario, Step

_VISITORS_JOB = "visitors"
_WORKLOADS = ("Deployment", "StatefulSet", "DaemonSet")
_API_SERVICE_PART = "apiservice"
_LABEL = "lab.example.com/batch"


@contextmanager
def deployed(cluster: Cluster, app: App, scenarios: Sequence[Scenario]) -> Iterator[None]:
    """Run the scenarios and the shared namespace, healthy and with visitors, for the length of the block."""
    if any(scenario.gitops for scenario in scenarios):
        raise LabError("Argo CD deploys some of these scenarios: run them with lab-repairs")
    if any(scenario.helm for scenario in scenarios):
        raise LabError("Helm installs some of these scenarios: run them with lab-repairs")
    with deploy_scenarios(cluster, app, scenarios) as running_scenarios:
        start_visitors(cluster, app, scenarios)
        run_routine(cluster, app, running_scenarios)
        yield


@contextmanager
def deploy_scenarios(cluster: Cluster, app: App, scenarios: Sequence[Scenario]) -> Iterator[list[Scenario]]:
    """Create the namespaces and all that is not in Git or a chart. Yield the scenarios, with the shared one."""
    everything = {each.name: each for each in (app.scenarios[app.spec.shared], *scenarios) if each.parts}
    neighbours = dict.fromkeys(name for scenario in scenarios for name in scenario.neighbours)
    names, batch = [*everything, *neighbours, app.spec.visitors.namespace], secrets.token_hex(4)
    if taken := cluster.kubectl("get", "namespace", *names, "--ignore-not-found", "-o", "name").split():
        raise LabError(f"the cluster already has {', '.join(taken)}: use an empty cluster")
    report(f"deploying {', '.join(everything)}")
    namespaces = [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": {_LABEL: batch}}}
        for name in names
    ]
    try:
        cluster.kubectl("create", "-f", "-", stdin=yaml.safe_dump_all(namespaces))
        for stage in app.spec.stages:
            _deploy_stage(cluster, app, list(everything.values()), stage, batch)
        yield list(everything.values())
    finally:
        with uninterrupted():
            report("deleting the namespaces")
            if any(_API_SERVICE_PART in scenario.parts for scenario in scenarios):
                # An APIService whose pod is gone blocks the deletion of every namespace.
                cluster.kubectl("delete", "apiservice", "-l", f"{_LABEL}={batch}")
            cluster.kubectl("delete", "namespace", "-l", f"{_LABEL}={batch}", "--timeout=600s")


def inject_faults(cluster: Cluster, scenarios: Sequence[Scenario]) -> None:
    """Run each scenario's fault, and return when all have set in."""
    run_steps(cluster, scenarios, {scenario.name: scenario.fault for scenario in scenarios})
    for scenario in scenarios:
        for condition in scenario.set_in:
            cluster.wait_for(scenario.name, condition)
        if scenario.fault:
            report(f"set in: {scenario.name}")


def try_faults(cluster: Cluster, scenarios: Sequence[Scenario], seconds: float) -> dict[str, LabError]:
    """Run each scenario's fault, let it act for `seconds`, and return the error of each one that has not set in.

    Nothing is polled meanwhile: on a small machine, kubectl takes the CPU that the pods need.
    """
    failures: dict[str, LabError] = {}
    run_steps(cluster, scenarios, {scenario.name: scenario.fault for scenario in scenarios}, failures)
    time.sleep(seconds)
    deadline = time.monotonic() + seconds / 3
    for scenario in scenarios:
        try:
            for condition in scenario.set_in:
                cluster.wait_for(scenario.name, condition, max(0, deadline - time.monotonic()))
        except LabError as error:
            failures.setdefault(scenario.name, error)
    return failures


def _deploy_stage(
    cluster: Cluster, app: App, scenarios: Sequence[Scenario], parts: Sequence[str], batch: str
) -> None:
    namespaces = [scenario.name for scenario in scenarios]
    objects, workloads = [], []
    for scenario in scenarios:
        managed_parts = [*scenario.git_parts, *scenario.chart_parts]
        for part in (part for part in scenario.parts if part in parts and part not in managed_parts):
            for resource in yaml.load_all(app.manifest(scenario, part, namespaces), yaml.CSafeLoader):
                if part == _API_SERVICE_PART:
                    resource["metadata"]["labels"] = {_LABEL: batch}
                elif resource["metadata"].get("namespace") not in scenario.neighbours:
                    resource["metadata"]["namespace"] = scenario.name
                objects.append(resource)
                if resource["kind"] in _WORKLOADS and part not in app.spec.unready_parts:
                    workloads.append(resource)
    if objects:
        cluster.kubectl("apply", "-f", "-", stdin=yaml.safe_dump_all(objects))
    if workloads:
        cluster.kubectl("rollout", "status", "--timeout=900s", "-f", "-", stdin=yaml.safe_dump_all(workloads))


def start_visitors(cluster: Cluster, app: App, scenarios: Sequence[Scenario]) -> None:
    """Start the traffic, and return when each scenario that takes visitors has served some."""
    scenarios = [scenario for scenario in scenarios if app.spec.visitors.part in scenario.parts]
    if not scenarios:
        return
    visitors = app.spec.visitors
    command = [*visitors.command, *(scenario.name for scenario in scenarios)]
    creation = ["create", "job", _VISITORS_JOB, f"--image={visitors.image}"]
    cluster.kubectl("-n", visitors.namespace, *creation, "--", *command)
    for scenario in scenarios:
        cluster.wait_for(scenario.name, visitors.served)


def run_routine(cluster: Cluster, app: App, scenarios: Sequence[Scenario]) -> None:
    """Let healthy traffic run, with the innocent changes early in it."""
    if app.spec.healthy_seconds:
        report(f"healthy traffic for {app.spec.healthy_seconds} s")
    time.sleep(app.spec.healthy_seconds / 5)
    run_steps(cluster, scenarios, {scenario.name: scenario.routine for scenario in scenarios})
    time.sleep(app.spec.healthy_seconds * 4 / 5)


def run_steps(
    cluster: Cluster,
    scenarios: Sequence[Scenario],
    steps: Mapping[str, Sequence[Step]],
    failures: dict[str, LabError] | None = None,
) -> None:
    """Run each scenario's steps in order. At a condition the other scenarios go first, so that waits overlap.

    With `failures`, an error is stored there and ends only its own scenario.
    """
    remaining: dict[str, Sequence[Step]] = {}
    for scenario in scenarios:
        try:
            remaining[scenario.name] = _run_until_wait(cluster, scenario, steps.get(scenario.name, ()))
        except LabError as error:
            if failures is None:
                raise
            failures[scenario.name] = error
    if any(remaining.values()):
        run_steps(cluster, scenarios, remaining, failures)


def _run_until_wait(cluster: Cluster, scenario: Scenario, steps: Sequence[Step]) -> Sequence[Step]:
    """Run steps up to the next condition that is not the first step, and return the rest."""
    for index, step in enumerate(steps):
        if not isinstance(step, Condition):
            _run_step(cluster, scenario, step)
        elif index == 0:
            cluster.wait_for(scenario.name, step)
        else:
            return steps[index:]
    return ()


def _run_step(cluster: Cluster, scenario: Scenario, step: Command | HelmCommand | Edit) -> None:
    if isinstance(step, HelmCommand):
        run_helm(cluster, scenario.name, *shlex.split(step.helm))
        return
    if isinstance(step, Command):
        patch = [] if step.patch is None else ["--patch", json.dumps(step.patch)]
        cluster.kubectl("-n", scenario.name, *shlex.split(step.kubectl), *patch, cwd=scenario.folder)
        return
    before = cluster.kubectl("-n", scenario.name, "get", step.edit, "-o", "json")
    old, new = (json.dumps(text)[1:-1] for text in (step.old, step.new))
    if old not in before:
        raise LabError(f"{step.edit} does not hold {step.old!r}: correct the fault of {scenario.name}")
    cluster.kubectl("-n", scenario.name, "replace", "-f", "-", stdin=before.replace(old, new))
