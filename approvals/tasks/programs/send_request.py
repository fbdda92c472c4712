"""Sends a declared request, at most once for each Job.

Threat: the call is sent twice, or to a target that the approvers did not see. Mechanism: Kubernetes may start a
second pod for one Job, so each pod first creates an Event with the Job's name, which only one can do. That pod
compares the target with the card, and sends the call without retries or redirects.

The output quotes nothing from the server, because people who may not read the source can see it.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Mapping
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

import httpx  # noqa: TID251 - this program runs in a Job, outside Interlock's services
from pydantic import JsonValue, ValidationError

from interlock.approvals.tasks.requests.bound_request import (
    KEYED_SUFFIX,
    NOT_MADE_EXIT_CODE,
    BoundRequest,
    FilledCall,
    SeenTarget,
    bind_request,
    build_seen_values,
    shorten_fields,
)
from interlock.approvals.tasks.requests.hidden_fields import require_unchanged_fields
from interlock.approvals.tasks.requests.settings import RequestSettings
from interlock.approvals.tasks.template import format_variable_name
from interlock.core.connections.tls import create_tls_context
from interlock.core.errors import BadInput, InterlockError, NotFound

_ACCOUNT_FOLDER = Path("/var/run/secrets/kubernetes.io/serviceaccount")
_UNKNOWN_EXIT_CODE = 1
_TIMEOUT_SECONDS = 30


def send_request(
    argument: str, environment: Mapping[str, str], account_folder: Path = _ACCOUNT_FOLDER
) -> tuple[int, str]:
    """Run the Job of a declared request. Return its exit code and its output."""
    with httpx.Client(timeout=_TIMEOUT_SECONDS, follow_redirects=False) as client:
        try:
            request = _parse_argument(argument, environment)
            if not _claim_job(environment, account_folder):
                return (
                    _UNKNOWN_EXIT_CODE,
                    "another pod of this Job may have sent the call, so this one did not",
                )
            client.headers["accept"] = "application/json"
            client.headers["authorization"] = _build_authorization(client, request, environment)
            call = _check_target(client, request, environment)
        except InterlockError as error:
            return NOT_MADE_EXIT_CODE, f"nothing was sent: {error.message}"
        except Exception as error:  # Its text could quote a header.
            return (
                NOT_MADE_EXIT_CODE,
                f"nothing was sent: {type(error).__name__}; check the url and the Secret",
            )
        return _send_call(client, call, request.declaration.call.statuses)


def _parse_argument(argument: str, environment: Mapping[str, str]) -> BoundRequest:
    try:
        request = bind_request(RequestSettings.model_validate_json(argument))
    except ValidationError:
        request = None
    if request is None or request.digest != environment["PARAM_SEEN_DECLARATION"].removesuffix(KEYED_SUFFIX):
        raise BadInput("this image has another version of the request; update approvals.task_image")
    return request


def _claim_job(environment: Mapping[str, str], account_folder: Path) -> bool:
    """Return whether this is the first pod of its Job. An Event outlasts the Job's deadline, and then expires."""
    namespace = (account_folder / "namespace").read_text().strip()
    token = (account_folder / "token").read_text().strip()
    job_name = environment["HOSTNAME"].rpartition("-")[0]
    event = {
        "metadata": {"name": f"{job_name}.send"},
        "involvedObject": {"apiVersion": "batch/v1", "kind": "Job", "namespace": namespace, "name": job_name},
        "type": "Normal",
        "reason": "Sending",
        "message": f"Only {environment['HOSTNAME']} may send the call.",
        "lastTimestamp": f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%SZ}",
    }
    url = httpx.URL(
        scheme="https",
        host=environment["KUBERNETES_SERVICE_HOST"],
        port=int(environment["KUBERNETES_SERVICE_PORT"]),
        path=f"/api/v1/namespaces/{namespace}/events",
    )
    try:
        response = httpx.post(
            url,
            json=event,
            headers={"authorization": f"Bearer {token}"},
            verify=create_tls_context(account_folder / "ca.crt"),
            timeout=_TIMEOUT_SECONDS,
            trust_env=False,
        )
    except httpx.HTTPError:
        raise BadInput("the Job cannot reach the API server; allow that in its network policy") from None
    if response.status_code not in (201, 409):
        raise BadInput(
            f"the API server answered {response.status_code} to the Job's Event; apply `interlock tasks manifests`"
        )
    return response.status_code == 201


def _build_authorization(client: httpx.Client, request: BoundRequest, environment: Mapping[str, str]) -> str:
    if header := environment.get("AUTHORIZATION", "").strip():
        return header
    if token := environment.get("TOKEN", "").strip():
        return f"Bearer {token}"
    username = environment.get("USERNAME", "").strip()
    password = environment.get("PASSWORD", "").strip()
    if not username or not password:
        raise BadInput("the task's Secret needs the key TOKEN, or USERNAME and PASSWORD, or AUTHORIZATION")
    if not request.declaration.token_path:
        return f"Basic {base64.b64encode(f'{username}:{password}'.encode()).decode()}"
    token_url = request.settings.url.rstrip("/") + request.declaration.token_path
    response = client.post(token_url, json={"username": username, "password": password})
    if not response.is_success:
        raise BadInput(f"the server answered {response.status_code} to the login in the task's Secret")
    return f"Bearer {response.json()['access_token']}"


def _check_target(client: httpx.Client, request: BoundRequest, environment: Mapping[str, str]) -> FilledCall:
    """Return the call, if the target is still as the card showed it."""
    given_values = {name: environment.get(format_variable_name(name)) for name in request.parameters}
    parameters = request.validate_parameters(given_values)
    whole_fields = request.read_target(partial(_fetch_json, client, request.settings.url), parameters)
    fields = shorten_fields(whole_fields)
    marked_names = zip(sorted(fields), environment["PARAM_SEEN_MASK"], strict=True)
    shown_fields = {name: fields[name] if mark == "1" else None for name, mark in marked_names}
    seen_values = build_seen_values(SeenTarget(declaration=request.digest, fields=shown_fields))
    if seen_values["seen_fields"] != environment["PARAM_SEEN_FIELDS"]:
        raise BadInput("the target is no longer as the card showed it; request it again")
    require_unchanged_fields(whole_fields, environment)
    return request.fill_call({**shown_fields, **parameters})


def _fetch_json(client: httpx.Client, url: str, address: str) -> JsonValue:
    response = client.get(url.rstrip("/") + address)
    if not response.is_success:
        error_class = NotFound if response.status_code == 404 else BadInput
        raise error_class(f"the server answered {response.status_code} when the Job's login read the target")
    document: JsonValue = json.loads(response.content)
    return document


def _send_call(client: httpx.Client, call: FilledCall, statuses: list[int]) -> tuple[int, str]:
    headers = {"content-type": "application/json"} if call.body else {}
    try:
        response = client.request(call.method, call.url, content=call.body.encode(), headers=headers)
    except (httpx.ConnectError, httpx.ConnectTimeout):
        return NOT_MADE_EXIT_CODE, "nothing was sent: the server took no connection"
    except Exception as error:
        return _UNKNOWN_EXIT_CODE, f"the call was sent, and its answer was lost ({type(error).__name__})"
    status = response.status_code
    if status in statuses:
        return 0, f"the server accepted the call with status {status}"
    if not response.is_client_error or status in (
        408,
        499,
    ):  # A gateway can give up while the server goes on.
        return (
            _UNKNOWN_EXIT_CODE,
            f"the call was sent, and status {status} does not say whether it took effect",
        )
    return NOT_MADE_EXIT_CODE, f"the server refused the call with status {status}"
