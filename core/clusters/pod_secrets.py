"""Hides the secrets of a pod's own environment and arguments in logs, termination messages, events and spans.

Threat: a program prints its password without a name, so no rule knows it, and a search can spell it out.
Mechanism: the pod's specification names the value, and its copies are hidden before a caller gets the text.
No Secret is read, so a value from `secretKeyRef` or `envFrom` stays unknown.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from contextlib import suppress
from copy import deepcopy
from dataclasses import replace
from functools import lru_cache
from typing import Any, Unpack
from urllib.parse import unquote

from interlock.core.clusters.history_records import HistoryPage
from interlock.core.clusters.log_redaction import redact_log
from interlock.core.clusters.objects import KubeObject, cache_on_object
from interlock.core.clusters.reader import (
    ClusterReads,
    Listing,
    ListOptions,
    RedactedLog,
    TableOptions,
    count_log_bytes,
)
from interlock.core.clusters.tables import Table
from interlock.core.errors import Forbidden, NotFound, PolicyDenied
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.large_json import encode_compact_json
from interlock.core.redaction import Redactor, argv
from interlock.core.redaction.secret_values import may_be_resource_name, should_redact_value
from interlock.core.redaction.structure import list_copy_encodings, should_redact_copies
from interlock.core.text.untrusted import Untrusted

PodSpecs = dict[tuple[str, str, str], JsonView]
"""The specifications of pods by cluster, namespace and name."""
_CONTAINER_FIELDS = ("initContainers", "containers", "ephemeralContainers")
_STATUS_FIELDS = ("initContainerStatuses", "containerStatuses", "ephemeralContainerStatuses")
_MAX_PLAIN_WORD_LENGTH = 13
"""A password such as `postgres` is also a word of the log. Hiding that word would tell the password."""


def hide_pod_secrets(log_text: str, pod_spec: JsonView, redactor: Redactor) -> str:
    """Return the log without the pod's secrets. The caller must still redact it as usual."""
    redactor = redactor.copy_for_matching()
    spellings = [spelling for spelling in list_spellings(pod_spec) if spelling in log_text]
    if not spellings and not redactor.find_source_secrets(log_text):
        return log_text
    # All rules run at once, because a marker inside a longer secret would keep its rule from finding it.
    redacted_log = RedactedLog(redact_log(log_text, redactor.copy_with_known_secrets(spellings)))
    redacted_log.source_bytes = count_log_bytes(log_text)
    return redacted_log


def list_spellings(pod_spec: JsonView, *, skips_names: bool = False) -> list[str]:
    """Return the forms of a pod's secrets. `skips_names` leaves out those that other texts may use as names."""
    containers = (container for field in _CONTAINER_FIELDS for container in pod_spec.get_children(field))
    inputs = (
        {key: container.get_value(key) for key in ("command", "args", "env")} for container in containers
    )
    documents = map(encode_compact_json, inputs)
    return [text for document in documents for text in _list_container_spellings(document, skips_names)]


@lru_cache(maxsize=4_096)
def _list_container_spellings(container_json: bytes, skips_names: bool) -> tuple[str, ...]:
    """The replicas of a workload share the result."""
    secrets = {
        secret.strip()
        for name, secret in _iter_secrets(JsonView(json.loads(container_json)))
        if not (
            skips_names and (_is_plain_word(secret.replace("-", "")) or may_be_resource_name(name, secret))
        )
    }
    return tuple(text for secret in filter(_is_distinctive, secrets) for text in list_copy_encodings(secret))


def hide_secrets_in_status(pod: KubeObject, redactor: Redactor) -> KubeObject:
    """Return the pod without its secrets in its termination messages. Other objects stay as they are."""
    if pod.resource != "pods" or not _has_termination_message(pod):
        return pod
    status = deepcopy(pod.raw["status"])
    redacted_pod = replace(pod, raw={**pod.raw, "status": status})
    for termination in _iter_terminations_with_message(redacted_pod):
        message = hide_pod_secrets(termination["message"], pod.get_child("spec"), redactor)
        termination["message"] = str(message)
    return redacted_pod


@cache_on_object
def _has_termination_message(pod: KubeObject) -> bool:
    return any(_iter_terminations_with_message(pod))


def _iter_terminations_with_message(pod: KubeObject) -> Iterator[dict[str, Any]]:
    for field in _STATUS_FIELDS:
        for container_status in pod.get_children("status", field):
            for state in ("state", "lastState"):
                termination = container_status.get_child(state, "terminated").raw
                if isinstance(termination, dict) and isinstance(termination.get("message"), str):
                    yield termination


def _is_plain_word(secret: str) -> bool:
    return secret.isalpha() and secret.islower() and len(secret) <= _MAX_PLAIN_WORD_LENGTH


def _is_distinctive(secret: str) -> bool:
    return not _is_plain_word(secret) and should_redact_copies(secret, strict=False)


def _iter_secrets(container: JsonView) -> Iterator[tuple[str, str]]:
    """Yield each secret after the name of the variable that it is the value of, or after ''."""
    texts = [*container.get_string_list("command"), *container.get_string_list("args")]
    for credential in (*argv.find_client_credential_spans(texts), *argv.find_secret_option_values(texts)):
        yield "", texts[credential.argument_index][credential.start : credential.end]
    for variable in container.get_children("env"):
        value = variable.get_text("value")
        texts.append(value)
        if should_redact_value(variable.get_text("name"), value):
            yield variable.get_text("name"), value
    text = "\n;\n".join(texts)
    for span in Redactor().copy_for_matching().clean(Untrusted(text)).spans:
        yield "", text[span.start : span.end]
        yield "", unquote(text[span.start : span.end])  # a URL holds its password encoded


class PodSecretHider:
    """Stands in for a cluster's reader during one tool call. It fetches only the pods that the call has not read."""

    def __init__(
        self,
        reader: ClusterReads,
        redactor: Redactor,
        pod_specs: PodSpecs,
        learn_secrets: Callable[[str, str], None],
    ) -> None:
        self._learn_secrets = learn_secrets
        self._reader = reader
        self._redactor = redactor
        self._pod_specs = pod_specs

    def __getattr__(self, name: str) -> Any:  # noqa: ANN401 - every other read
        return getattr(self._reader, name)

    def get(self, resource: str, name: str, namespace: str | None = None) -> KubeObject:
        kube_object = self._reader.get(resource, name, namespace)
        self._remember_pod(kube_object)
        self._learn_for_events(kube_object.resource, namespace)
        return hide_secrets_in_status(kube_object, self._redactor)

    def list_objects(
        self, resource: str, namespace: str | None = None, **options: Unpack[ListOptions]
    ) -> Listing:
        listing = self._reader.list_objects(resource, namespace, **options)
        for kube_object in listing.objects:
            self._remember_pod(kube_object)
        if any(listed.get_text("type") == "Warning" for listed in listing.objects):
            self._learn_for_events(listing.type.full_name, namespace)
        objects = tuple(hide_secrets_in_status(listed, self._redactor) for listed in listing.objects)
        return replace(listing, objects=objects)

    def read_table(
        self, resource: str, namespace: str | None = None, **options: Unpack[TableOptions]
    ) -> Table | None:
        table = self._reader.read_table(resource, namespace, **options)
        if table and table.rows:
            self._learn_for_events(table.type.full_name, namespace)
        return table

    def read_history(self, resource: str, namespace: str | None = None, **options: Any) -> HistoryPage:  # noqa: ANN401
        page = self._reader.read_history(resource, namespace, **options)
        if page.records:
            self._learn_for_events(resource, namespace)
        return page

    def _learn_for_events(self, resource: str, namespace: str | None) -> None:
        """The warning about a failed probe or hook quotes the program's output."""
        if resource in ("events", "events.events.k8s.io"):
            self._learn_secrets(namespace or "", self._reader.name)

    def logs(self, namespace: str, pod: str, container: str = "", **options: Any) -> str:  # noqa: ANN401
        log_text = self._reader.logs(namespace, pod, container, **options)
        self._learn_secrets(namespace, self._reader.name)
        key = (self._reader.name, namespace, pod)
        if key not in self._pod_specs:
            with suppress(Forbidden, NotFound, PolicyDenied):  # the right to read logs is a separate one
                self.get("pods", pod, namespace)
        return hide_pod_secrets(log_text, self._pod_specs.get(key, JsonView({})), self._redactor)

    def _remember_pod(self, kube_object: KubeObject) -> None:
        if kube_object.resource == "pods":
            self._pod_specs[self._reader.name, kube_object.namespace, kube_object.name] = (
                kube_object.get_child("spec")
            )
