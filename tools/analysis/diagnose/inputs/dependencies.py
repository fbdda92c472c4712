"""Finds a workload's dependencies from the hosts that its errors and settings name.

An error that names a host shows that a call failed. A setting shows only where calls go. Each dependency
records the host and where it was read, because every edge of a cause chain must be justified.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from interlock.core.clusters.objects import ObjectRef
from interlock.core.clusters.pod_template import get_pod_spec
from interlock.core.formats.json_view import JsonView
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.inputs.hosts import (
    HOST_REGEX,
    is_cluster_internal_host,
    parse_service_host,
    resolve_host_to_peer,
)
from interlock.tools.analysis.diagnose.inputs.observations import Observations
from interlock.tools.sources.logs.hosts import (
    DNS_LABEL_REGEX,
    extract_called_host_and_port,
    iter_hosts_in_text,
)
from interlock.tools.sources.logs.telemetry import (
    is_telemetry_backend,
    is_telemetry_export_line,
    is_telemetry_setting,
)

_MAX_WARNING_LINES = 60
"""Number of a workload's newest warnings that are searched for hosts. Older ones mostly repeat them."""
_MAX_SETTING_LENGTH = 50_000
"""Maximum number of characters searched in one value. A ConfigMap may hold a megabyte."""
_CALLED_NAME_PATTERN = compile_linear(
    rf"\b(?:call(?:s|ed|ing)?(?: to)?|from|to|upstream|service|host|server|backend|dependency|peer|target)[ =:\"']{{1,3}}({DNS_LABEL_REGEX})\b"
)
_SERVER_ERROR_STATUS_PATTERN = compile_linear(r"[\s=:\"](?:status[=:]? ?)?50[0234](?:\s|$|\")")
"""Matches a server error status. An access log has no level, so the status marks the line as an error."""
_RESPONDING_NAME_PATTERN = compile_linear(
    rf"\b({DNS_LABEL_REGEX})[\"']?(?: service| api)?:? (?:answered|responded|returned|replied|failed|refused|rejected|timed out"
    r"|(?:is |was )?(?:unavailable|unreachable|down|not ready|not available|not responding))\b"
)
_HOST_KEY_PATTERN = compile_linear(
    r"(?:host|addr|address|server|service|endpoint|upstream|broker|brokers|url|uri|dsn|target|backend)s?$",
    ignore_case=True,
)
_HOST_LINE_PATTERN = compile_linear(
    rf"(?m)^[ \t-]*[\w.-]*(?:host|hostname|address|server|upstream)[\"']?[ \t]*[:=][ \t]*[\"']?({HOST_REGEX})[\"']?,?[ \t]*$"
)


@dataclass(frozen=True)
class Setting:
    """A configuration value of a workload, and where it is defined."""

    location: str
    key: str
    text: str
    config_map: ObjectRef | None = None
    """The ConfigMap that holds the value, or None if the value is in the pod template."""


@dataclass(frozen=True)
class Dependency:
    """A dependency of a workload.

    `callee` is a workload or its Service. `failed` is true if an error names the host.
    """

    caller: ObjectRef
    callee: ObjectRef
    host: str
    location: str
    failed: bool

    @property
    def source_description(self) -> str:
        """A clause that says where the host was read."""
        if self.failed:
            return f"{self.location} of {self.caller} name {self.host}"
        return f"{self.caller} is set to reach {self.host} by {self.location}"

    @property
    def justification(self) -> str:
        """The text that justifies a causal edge between the caller and the callee."""
        return f"{self.source_description}, which leads to {self.callee}"


def find_workload_dependencies(context: Observations, caller: ObjectRef) -> dict[ObjectRef, Dependency]:
    """Return the caller's dependencies, keyed by Service and by workload.

    A host named in an error takes precedence over a host named in a setting.
    """
    dependencies: dict[ObjectRef, Dependency] = {}
    host_mentions = [(host, port, "warnings", True) for host, port in list_hosts_in_errors(context, caller)]
    host_mentions += [
        (host, port, setting.location, False)
        for setting in iter_workload_settings(context, caller)
        if is_telemetry_backend(caller) or not is_telemetry_setting(setting.key)
        for host, port in iter_hosts_in_setting(setting)
    ]
    for host, port, location, failed in dict.fromkeys(host_mentions):
        resolved_peer = resolve_host_to_peer(context, host, port, caller.namespace)
        if failed and resolved_peer.workloads == (caller,):
            continue  # a proxy logs the host that its client requested
        for callee in (*([resolved_peer.service] if resolved_peer.service else []), *resolved_peer.workloads):
            if callee != caller:
                dependencies.setdefault(callee, Dependency(caller, callee, host, location, failed))
    return dependencies


def iter_referenced_services(context: Observations) -> Iterator[tuple[str, str]]:
    """Yield the namespace and name of each Service to examine next.

    The Services come from error lines, and from the settings of targets and dependencies that log errors. The
    settings of a target without errors add only Services in other namespaces.
    """
    for ref in sorted(context.lines_by_workload):
        for host, _ in list_hosts_in_errors(context, ref):
            if is_cluster_internal_host(host, context, ref.namespace):
                yield parse_service_host(host, ref.namespace)
    for ref in sorted(context.target_workloads | context.dependencies):
        has_errors = any(line.warns for line in context.lines_by_workload.get(ref, ())) or any(
            context.search_workload_log(ref, _SERVER_ERROR_STATUS_PATTERN)
        )
        for setting in (
            iter_workload_settings(context, ref) if has_errors or ref in context.target_workloads else ()
        ):
            for host, _ in iter_hosts_in_setting(setting):
                namespace, name = parse_service_host(host, ref.namespace)
                if (has_errors or namespace != ref.namespace) and _can_be_cluster_service(
                    context, host, ref.namespace
                ):
                    yield namespace, name


def _can_be_cluster_service(context: Observations, host: str, namespace: str) -> bool:
    """Return whether the host may be a cluster Service, including one in a namespace that has not been
    examined yet.
    """
    return is_cluster_internal_host(host, context, namespace) or host.count(".") == 1


def list_hosts_in_errors(context: Observations, caller: ObjectRef) -> list[tuple[str, str]]:
    """Return the hosts and ports that the workload's newest warnings and errors mention."""
    hosts_by_caller = context.hosts_in_errors
    if caller not in hosts_by_caller:
        caller_lines = context.lines_by_workload.get(caller, ())
        server_error_texts = {
            line.text for line, _ in context.search_workload_log(caller, _SERVER_ERROR_STATUS_PATTERN)
        }
        error_texts = [line.text for line in caller_lines if line.warns or line.text in server_error_texts][
            -_MAX_WARNING_LINES:
        ]
        if not is_telemetry_backend(caller):
            error_texts = [text for text in error_texts if not is_telemetry_export_line(text)]
        hosts_by_caller[caller] = list(
            dict.fromkeys(
                host_and_port
                for text in dict.fromkeys(error_texts)
                for host_and_port in iter_hosts_in_log_line(context, text, caller)
            )
        )
    return hosts_by_caller[caller]


def iter_hosts_in_log_line(context: Observations, text: str, caller: ObjectRef) -> Iterator[tuple[str, str]]:
    called_address = extract_called_host_and_port(text)
    if called_address[0]:
        yield called_address
    yield from iter_hosts_in_text(text)
    # A bare word counts as a host only if a Service has that name and the line says that it was called or
    # responded.
    for pattern in (_CALLED_NAME_PATTERN, _RESPONDING_NAME_PATTERN):
        for match in pattern.finditer(text):
            if ObjectRef("Service", caller.namespace, match[1]) in context.services:
                yield match[1], ""


def iter_hosts_in_setting(setting: Setting) -> Iterator[tuple[str, str]]:
    """Yield the hosts and ports that a setting's value names."""
    text = "" if setting.key.lower() == "no_proxy" else setting.text[:_MAX_SETTING_LENGTH]
    if _HOST_KEY_PATTERN.search(setting.key) and _HOST_PATTERN.fullmatch(text):
        yield text, ""
    yield from iter_hosts_in_text(text)
    for match in _HOST_LINE_PATTERN.finditer(text):
        yield match[1], ""


_HOST_PATTERN = compile_linear(HOST_REGEX)


def iter_workload_settings(context: Observations, ref: ObjectRef) -> Iterator[Setting]:
    """Yield the workload's environment variables, arguments and configuration files, including those from
    ConfigMaps.
    """
    return iter_manifest_settings(context, ref, context.workloads.get(ref) or JsonView({}))


def iter_manifest_settings(
    context: Observations, ref: ObjectRef, manifest: JsonView, *, include_config_maps: bool = True
) -> Iterator[Setting]:
    """Yield the settings in a workload's manifest. The workload may be outside the examined namespaces."""
    spec = get_pod_spec(manifest)
    for container in spec.get_children("containers"):
        for variable in container.get_children("env"):
            key_ref = variable.get_child("valueFrom", "configMapKeyRef")
            if key_ref and include_config_maps:
                yield from _iter_config_map_settings(
                    context, ref, key_ref.get_text("name"), key_ref.get_text("key")
                )
            elif variable.get_text("value"):
                yield Setting(
                    f"variable {variable.get_text('name')}",
                    variable.get_text("name"),
                    variable.get_text("value"),
                )
        for env_source in container.get_children("envFrom") if include_config_maps else ():
            yield from _iter_config_map_settings(context, ref, env_source.get_text("configMapRef", "name"))
        for field_name in ("args", "command"):
            for text in container.get_string_list(field_name):
                yield Setting(f"its {field_name}", "", text)
    for volume in spec.get_children("volumes") if include_config_maps else ():
        yield from _iter_config_map_settings(context, ref, volume.get_text("configMap", "name"))


def _iter_config_map_settings(
    context: Observations, ref: ObjectRef, name: str, key: str = ""
) -> Iterator[Setting]:
    if not name:
        return
    config_maps = context.list_optional_in_namespace("configmaps", ref.namespace)
    entries = next(
        (config_map.get_string_map("data") for config_map in config_maps if config_map.name == name), {}
    )
    for entry_key, text in entries.items():
        if key in ("", entry_key):
            yield Setting(
                f"key {entry_key} of ConfigMap {name}",
                entry_key,
                text,
                ObjectRef("ConfigMap", ref.namespace, name),
            )
