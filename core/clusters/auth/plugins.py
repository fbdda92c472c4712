"""Runs the credential plugins of a kubeconfig, which are programs that print credentials.

Threat: a kubeconfig from someone else starts a program of its choice.

Mechanism: only programs that the operator listed are started, through `core.process`, either by name from
PATH or by full path. The kubeconfig may not set variables that control which code or settings a program
loads.

Protocol: ExecCredential of client.authentication.k8s.io/v1 and v1beta1 (kubernetes.io, "client-go credential
plugins"). A plugin receives our environment, the variables of its entry and, with `provideClusterInfo`, the
cluster information.
"""

from __future__ import annotations

import json
import re
import shutil
from collections.abc import Collection, Mapping

from pydantic import JsonValue

from interlock.core.connections.endpoint import ClusterCredentials
from interlock.core.errors import BadInput, PolicyDenied, Unreachable
from interlock.core.formats.json_view import JsonView, parse_json_view
from interlock.core.process import run

_SUPPORTED_API_VERSIONS = ("client.authentication.k8s.io/v1", "client.authentication.k8s.io/v1beta1")
_TIMEOUT_SECONDS = 20.0
_INTERLOCK_ENV_PREFIX = "INTERLOCK_"
"""Variables with this prefix are not passed to plugins. They hold passwords, and no plugin needs them."""
# Variables that control loaders, shells and interpreters, or where a program looks for other programs and for
# settings that name programs.
_CODE_LOADING_VARIABLE_PATTERN = re.compile(
    r"(?i)(LD_|DYLD_|PYTHON|PERL|RUBY|NODE_|JAVA_|_JAVA|JDK_|GIT_|BASH|ENV$|IFS$|PATH$|HOME$|GCONV_PATH|XDG_|CLOUDSDK_PYTHON"
    r"|CLOUDSDK_CONFIG|CLOUDSDK_ROOT_DIR|AWS_CONFIG_FILE|AWS_SHARED_CREDENTIALS_FILE|AWS_DATA_PATH|AZURE_CONFIG_DIR)"
)


def run_credential_plugin(
    plugin: JsonView,
    cluster_info: Mapping[str, JsonValue],
    allowed_plugins: Collection[str],
    environment: Mapping[str, str],
) -> ClusterCredentials:
    """Run a kubeconfig's `exec` entry and return the credentials that it prints.

    Raises PolicyDenied if the operator did not list the program, or the entry sets a variable that loads
    code. Raises BadInput if the program is not installed or needs a terminal, or the entry has an unknown
    version. Raises Unreachable if the program fails, hangs or prints no credential.
    """
    command = plugin.get_text("command")
    if command not in allowed_plugins:
        raise PolicyDenied(
            f"the kubeconfig wants to start {command!r} for its credentials",
            rule="exec-plugins",
            hint="list it under clusters.exec_plugins in interlock.yaml, as the kubeconfig names it, if you trust it",
        )
    program = shutil.which(command, path=environment.get("PATH"))
    if program is None:
        raise BadInput(
            f"the credential plugin {command!r} is not installed", hint=plugin.get_text("installHint")
        )
    if plugin.get_text("apiVersion") not in _SUPPORTED_API_VERSIONS:
        raise BadInput(
            f"the credential plugin {command!r} uses {plugin.get_text('apiVersion')!r}, which is too old"
        )
    if plugin.get_text("interactiveMode") == "Always":
        raise BadInput(f"the credential plugin {command!r} asks questions, and nobody is there to answer")
    inherited_variables = {
        name: value for name, value in environment.items() if not name.startswith(_INTERLOCK_ENV_PREFIX)
    }
    plugin_environment = {
        **inherited_variables,
        **_validate_plugin_env_variables(plugin),
        "KUBERNETES_EXEC_INFO": json.dumps(_build_exec_credential_request(plugin, cluster_info)),
    }
    finished = run(
        [program, *plugin.get_string_list("args")],
        environment=plugin_environment,
        seconds=_TIMEOUT_SECONDS,
        limit=1_000_000,
    )
    if finished.code:
        # A plugin's output may contain a token, so report only the exit code. That is enough to start
        # investigating.
        raise Unreachable(
            f"the credential plugin {command!r} failed with exit code {finished.code}",
            hint="run `kubectl get namespaces`: it shows what the plugin says, and lets you log in",
        )
    return _parse_exec_credential(finished.out, command)


def _validate_plugin_env_variables(plugin: JsonView) -> dict[str, str]:
    variables = {entry.get_text("name"): entry.get_text("value") for entry in plugin.get_children("env")}
    if unsafe_name := next(filter(_CODE_LOADING_VARIABLE_PATTERN.match, variables), ""):
        raise PolicyDenied(
            f"the kubeconfig wants to set {unsafe_name!r} for {plugin.get_text('command')!r}, which can make it run other code",
            rule="exec-plugins",
            hint="take it out of the kubeconfig; list a program of your own that sets it, if it is needed",
        )
    return variables


def _build_exec_credential_request(
    plugin: JsonView, cluster_info: Mapping[str, JsonValue]
) -> dict[str, JsonValue]:
    spec: dict[str, JsonValue] = {"interactive": False}
    if plugin.get_bool("provideClusterInfo"):
        spec["cluster"] = dict(cluster_info)
    return {"kind": "ExecCredential", "apiVersion": plugin.get_text("apiVersion"), "spec": spec}


def _parse_exec_credential(stdout: bytes, command: str) -> ClusterCredentials:
    document = parse_json_view(stdout)
    status = document.get_child("status")
    token, cert_and_key = (
        status.get_text("token"),
        (status.get_text("clientCertificateData"), status.get_text("clientKeyData")),
    )
    if document.get_text("kind") != "ExecCredential" or not (token or all(cert_and_key)):
        raise Unreachable(f"the credential plugin {command!r} answered with no credential")
    authorization = f"Bearer {token}" if token else ""
    return ClusterCredentials(
        authorization,
        cert_and_key if all(cert_and_key) else None,
        status.get_time("expirationTimestamp"),
        from_plugin=True,
    )
