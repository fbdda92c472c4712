"""Services that send a part of their requests to pods of another program.

Detects: a selector that matches Ready pods of several workloads, some of which do not declare the port that is targeted,
while others do, or run another version of the same image, or are named as a test and have other settings, or are set
to serve fixtures, mocks, demo or sample data, whatever their name.
Source: Kubernetes docs, "Service", selectors.
Severity: critical
Fix: add a label to the selector that only the right pods have.
Example: Service shop/catalogue selects part=shop, which the pods of catalogue-cache carry too.
Elsewhere: Popeye svc.go (1106, one pod only).
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.formats.image_names import split_image_name
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_INTENTIONAL_SPLIT_PATTERN = compile_linear(
    r"canary|blue|green|stable|primary|preview|baseline|shadow", ignore_case=True
)
_TEST_NAME_PATTERN = compile_linear(
    r"\b(?:(?:load|perf|stress|smoke)?test(?:s|ing)?|bench(?:mark)?|debug|dev|staging|sandbox|mock|stub|fake|fixtures?)\b",
    ignore_case=True,
)
_FAKE_DATA_PATTERN = compile_linear(
    r"(?:^|[^a-z])(?:fixtures?|mock(?:s|ed)?|stub(?:s|bed)?|fakes?|dummy|demo|samples?[-_]?data)(?:[^a-z]|$)|^samples?$",
    ignore_case=True,
)
_DATA_SOURCE_SETTING_PATTERN = compile_linear(
    r"data|source|backend|provider|store|repo|adapter|driver|mode|profile|env$", ignore_case=True
)
_TELEMETRY_SETTING_PATTERN = compile_linear(r"(?:^|[^a-z])(?:log|trac|metric|otel|sentry)", ignore_case=True)
_ENABLED_VALUES = frozenset({"true", "1", "yes", "on", "enabled"})
_PLAIN_WORD_PATTERN = compile_linear(r"[A-Za-z_-]{1,12}")


def find_services_selecting_unintended_pods(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each Service that also selects Ready pods of a workload that should not get its
    requests.
    """
    for ref, service in context.services.items():
        ready_pods = [pod for pod in context.list_service_pods(ref) if pod.ready]
        if len({pod.workload for pod in ready_pods}) < 2:
            continue
        for port in service.get_children("spec", "ports"):
            target_port = port.get_text("targetPort") or port.get_text("port")
            intended_workloads = {pod.workload for pod in ready_pods if target_port in pod.port_numbers}
            unintended_workloads = sorted(
                {
                    pod.workload
                    for pod in ready_pods
                    if pod.port_numbers and target_port not in pod.port_numbers
                }
                - intended_workloads
            )
            if intended_workloads and unintended_workloads:
                yield _build_mixed_pods_finding(
                    ref, service, target_port, min(intended_workloads), unintended_workloads[0]
                )
                break
        else:
            yield from (
                list(_find_mixed_image_versions(ref, ready_pods))
                or list(_find_test_workload_behind_service(ref, ready_pods))
                or _find_workload_serving_fake_data(ref, ready_pods)
            )


def _find_mixed_image_versions(service_ref: ObjectRef, pods: Sequence[Pod]) -> Iterator[Finding]:
    """Yield a finding if the Service also selects a workload that runs another version of the same image.

    Nothing is reported if a name, such as `canary`, shows that the split is intended.
    """
    image_by_workload = {pod.workload: _read_first_container_image(pod) for pod in pods}
    is_intentional = any(
        _INTENTIONAL_SPLIT_PATTERN.search(f"{workload.name} {service_ref.name}")
        for workload in image_by_workload
    )
    repositories = {split_image_name(image).repository for image in image_by_workload.values()}
    if is_intentional or len(repositories) != 1 or len(set(image_by_workload.values())) < 2:
        return
    main_workload = min(
        image_by_workload, key=lambda workload: (workload.name != service_ref.name, workload.name)
    )
    other_workload = next(
        workload
        for workload in sorted(image_by_workload)
        if image_by_workload[workload] != image_by_workload[main_workload]
    )
    other_version = split_image_name(image_by_workload[other_workload]).version
    main_version = split_image_name(image_by_workload[main_workload]).version
    problem = f"sends a part of the requests to {other_workload.name}, which runs {other_version} and not {main_version}"
    yield _build_split_finding(service_ref, problem, main_workload, other_workload, key="versions")


def _find_test_workload_behind_service(service_ref: ObjectRef, pods: Sequence[Pod]) -> Iterator[Finding]:
    """Yield a finding if the Service also selects a workload that is named like a test and sets a variable to
    another value.

    Different settings alone are not a fault, because workloads in two zones or two shards also differ.
    """
    env_by_workload = {pod.workload: _read_pod_env_values(pod) for pod in pods}
    test_workloads = sorted(
        workload for workload in env_by_workload if _TEST_NAME_PATTERN.search(workload.name)
    )
    main_workload = min(
        env_by_workload.keys() - test_workloads,
        key=lambda workload: (workload.name != service_ref.name, workload.name),
        default=None,
    )
    if main_workload is None or _TEST_NAME_PATTERN.search(service_ref.name):
        return
    for test_workload in test_workloads:
        main_env, test_env = env_by_workload[main_workload], env_by_workload[test_workload]
        differing_names = [name for name, value in test_env.items() if main_env.get(name, value) != value]
        if differing_names and not _INTENTIONAL_SPLIT_PATTERN.search(test_workload.name):
            variable_name = next(
                (
                    candidate_name
                    for candidate_name in differing_names
                    if _TEST_NAME_PATTERN.search(test_env[candidate_name])
                ),
                differing_names[0],
            )
            # Show the value only if it is a test keyword. Any other value may be a credential.
            setting_text = (
                f"{variable_name}={test_env[variable_name]}"
                if _TEST_NAME_PATTERN.fullmatch(test_env[variable_name])
                else f"another {variable_name}"
            )
            problem = f"sends a part of the requests to {test_workload.name}, which runs with {setting_text}"
            yield _build_split_finding(service_ref, problem, main_workload, test_workload, key="test")
            return


def _find_workload_serving_fake_data(service_ref: ObjectRef, pods: Sequence[Pod]) -> Iterator[Finding]:
    """Yield a finding if one workload behind the Service is configured to serve fake data and another is not.

    Canaries and previews are not exempt, because they should not serve fake data either.
    """
    fake_setting_by_workload = {pod.workload: _find_fake_data_setting(pod) for pod in pods}
    real_workloads = [workload for workload, setting in fake_setting_by_workload.items() if not setting]
    fake_workloads = sorted(fake_setting_by_workload.keys() - real_workloads)
    if (
        not real_workloads
        or not fake_workloads
        or _TEST_NAME_PATTERN.search(service_ref.name)
        or _FAKE_DATA_PATTERN.search(service_ref.name)
    ):
        return
    main_workload, fake_workload = (
        min(real_workloads, key=lambda candidate: (candidate.name != service_ref.name, candidate.name)),
        fake_workloads[0],
    )
    problem = f"sends a part of the requests to {fake_workload.name}, which serves made-up data ({fake_setting_by_workload[fake_workload]})"
    yield _build_split_finding(service_ref, problem, main_workload, fake_workload, key="data")


def _build_split_finding(
    service_ref: ObjectRef, problem: str, main_workload: ObjectRef, other_workload: ObjectRef, *, key: str
) -> Finding:
    next_step = f"add a label to the selector that only the pods of {main_workload.name} have, or delete {other_workload.name}"
    return build_object_finding(
        "service_mixed_pods",
        service_ref,
        problem,
        next_step,
        workload=main_workload,
        severity="warning",
        key=key,
    )


def _find_fake_data_setting(pod: Pod) -> str:
    """Return the environment variable or option that makes the pod serve fake data, or ''."""
    args = [
        arg.partition("=") for container in pod.containers for arg in container.spec.get_string_list("args")
    ]
    options = {
        name: value or "true"
        for name, _, value in args
        if name.startswith("--") and not name.startswith("--no-")
    }
    for name, value in (_read_pod_env_values(pod) | options).items():
        enables_fake_data = value.lower() in _ENABLED_VALUES and _FAKE_DATA_PATTERN.search(name)
        selects_fake_source = (
            _DATA_SOURCE_SETTING_PATTERN.search(name)
            and _FAKE_DATA_PATTERN.search(value)
            and "://" not in value
        )
        if (enables_fake_data or selects_fake_source) and not _TELEMETRY_SETTING_PATTERN.search(name):
            # Show only short, plain values. A longer value may contain a credential.
            return f"{name}={value}" if enables_fake_data or _PLAIN_WORD_PATTERN.fullmatch(value) else name
    return ""


def _read_pod_env_values(pod: Pod) -> dict[str, str]:
    variables = [variable for container in pod.containers for variable in container.spec.get_children("env")]
    return {
        variable.get_text("name"): variable.get_text("value")
        for variable in variables
        if variable.get_text("value")
    }


def _read_first_container_image(pod: Pod) -> str:
    return next((container.spec.get_text("image") for container in pod.containers), "")


def _build_mixed_pods_finding(
    ref: ObjectRef,
    service: KubeObject,
    target_port: str,
    intended_workload: ObjectRef,
    unintended_workload: ObjectRef,
) -> Finding:
    selector = ", ".join(
        f"{key}={value}" for key, value in service.get_string_map("spec", "selector").items()
    )
    problem = f"selects {selector}, which the pods of {unintended_workload.name} carry too: they do not listen on port {target_port}"
    next_step = f"add a label to the selector that only the pods of {intended_workload.name} have"
    return build_object_finding("service_mixed_pods", ref, problem, next_step, workload=intended_workload)


CHECK = Check(
    find_services_selecting_unintended_pods,
    symptom=Symptom.ROUTING,
    remedy=RemedyKind.FIX_CONFIG,
)
