"""Reads a workspace's state from S3, Azure Blob Storage, Google Cloud Storage, HCP Terraform or a local copy.

Threat: a plan locks or writes the state, or the code points our credential at a different state.

Mechanism: the location comes only from the settings, and our own process reads the state with GET requests.

Guarantee: the credential never enters the sandbox.
"""

from __future__ import annotations

import hashlib
import hmac
from base64 import b64decode, b64encode
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing, contextmanager
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from email.utils import formatdate, parsedate_to_datetime
from functools import cached_property
from pathlib import Path
from posixpath import join
from urllib.parse import parse_qsl, quote, urlsplit

from pydantic import JsonValue

from interlock.core.clock import format_time
from interlock.core.errors import BadInput, NotFound
from interlock.core.formats import large_json
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.formats.text_file import read_text_file
from interlock.core.http.service_reader import RequestSigner, Service, ServiceReader, ServiceRefused
from interlock.core.services.settings import AwsSigning
from interlock.core.text.wording import parse_time_or_none
from interlock.tools.iac.terraform.settings import BackendSettings, WorkspaceSettings

_MAX_STATE_BYTES = 256_000_000
_HCP_HOST, HCP_STORAGE_HOST = "app.terraform.io", "archivist.terraform.io"


@dataclass(frozen=True)
class State:
    """A Terraform state.

    `content` is empty if `source` has no state. `variables` are the workspace's variables in HCP Terraform.
    If `content` is only a planner's summary, `original_digest` is the hash of the whole state.
    """

    source: str
    content: bytes = b""
    written: datetime | None = None
    variables: tuple[JsonView, ...] = ()
    original_digest: str = ""

    @cached_property
    def digest(self) -> str:
        """The SHA-256 of the whole state, or '' if there is none."""
        if not self.content:
            return ""
        return self.original_digest or hashlib.sha256(self.content).hexdigest()

    @cached_property
    def root(self) -> JsonView:
        """The parsed JSON of the state. Raises BadInput if the content is not JSON."""
        try:
            document = large_json.parse_large_json(self.content or b"{}")
        except ValueError, RecursionError:
            raise BadInput("the state is not JSON", hint="copy it with `terraform state pull`") from None
        return view_json(document)

    def describe_metadata(self) -> dict[str, JsonValue]:
        """Return the state's serial, lineage, source and write time, or {} if the state is empty.

        The serial and lineage matter because a plan made from a different state is stale. `sha256` covers only
        those two, because the content has secrets.
        """
        if not self.content:
            return {}
        serial = self.root.get_int("serial")
        lineage = self.root.get_text("lineage")
        return {
            "serial": serial,
            "lineage": lineage,
            "sha256": hashlib.sha256(f"{lineage}:{serial}".encode()).hexdigest(),
            "source": self.source,
            "written": format_time(self.written) if self.written else "",
        }


def read_workspace_state(
    workspace_settings: WorkspaceSettings, environment: Mapping[str, str]
) -> State | None:
    """Read the state of a workspace. Return None if its settings name neither a state file nor a backend.

    Raises Forbidden, Unreachable or ServiceRefused if the backend cannot be read; such a failure is never
    treated as an empty state. Raises BadInput if the backend holds something other than a readable state.
    """
    if workspace_settings.state:
        file = Path(workspace_settings.state)
        content = read_text_file(file, "the state", max_bytes=_MAX_STATE_BYTES).encode()
        return State("a copy", content, datetime.fromtimestamp(int(file.stat().st_mtime), UTC))
    if workspace_settings.backend is None:
        return None
    state = _STATE_READERS[workspace_settings.backend.type](
        workspace_settings.backend, workspace_settings.selected_workspace, environment
    )
    if state.content and state.root.get_text("encrypted_data"):
        raise BadInput(
            f"OpenTofu has encrypted the state in {state.source}",
            hint="copy it with `tofu state pull` and name the copy in `state`, or let your pipeline make the plan",
        )
    if state.content and not state.root.get_text("lineage"):
        raise BadInput(f"{state.source} holds no Terraform state", hint="check the workspace's `backend`")
    return state


def get_s3_workspace_prefix(backend: BackendSettings) -> str:
    """Return the S3 key prefix for the states of all workspaces other than `default`."""
    return f"{backend.workspace_key_prefix}/" if backend.workspace_key_prefix else ""


def build_s3_service(backend: BackendSettings, environment: Mapping[str, str]) -> Service:
    """Build the service for signed requests to S3 in the backend's region."""
    domain_suffix = ".cn" if backend.region.startswith("cn-") else ""
    endpoint_override = environment.get("AWS_ENDPOINT_URL_S3") or environment.get("AWS_ENDPOINT_URL")
    signing_backend = backend.model_copy(
        update={"aws": backend.aws or AwsSigning(region=backend.region, service="s3", profile="")}
    )
    url = endpoint_override or f"https://s3.{backend.region}.amazonaws.com{domain_suffix}"
    return signing_backend.build_service(f"the bucket {backend.bucket}", environment, default_url=url)


def _read_s3_state(backend: BackendSettings, workspace: str, environment: Mapping[str, str]) -> State:
    key = (
        backend.key
        if workspace == "default"
        else f"{get_s3_workspace_prefix(backend)}{workspace}/{backend.key}"
    )
    object_path = f"{backend.bucket}/{key}"
    return _fetch_state_object(
        build_s3_service(backend, environment), f"s3://{object_path}", f"/{quote(object_path)}", {}
    )


def _read_azure_blob_state(backend: BackendSettings, workspace: str, environment: Mapping[str, str]) -> State:
    """Read the state from Azure Blob Storage.

    With `azure` or `oauth`, the login uses Entra. Otherwise the secret is a shared access signature or, with
    `account_key`, the key that signs the request.
    """
    key = backend.key if workspace == "default" else f"{backend.key}env:{workspace}"
    account, blob_path = backend.storage_account_name, f"{backend.container_name}/{key}"
    service = backend.build_service(
        f"the storage account {account}",
        environment,
        dict,
        extra_headers={"x-ms-version": "2023-11-03"},
        default_url=f"https://{account}.blob.core.windows.net",
        entra_scope="https://storage.azure.com/.default",
    )
    signature = "" if backend.azure or backend.oauth else backend.read_secret(environment).lstrip("?")
    if backend.account_key and signature:
        service, signature = replace(service, sign_request=_build_shared_key_signer(account, signature)), ""
    return _fetch_state_object(
        service, f"{account}/{blob_path}", f"/{quote(blob_path)}", _parse_sas_token(signature, account)
    )


def _build_shared_key_signer(account: str, encoded_key: str) -> RequestSigner:
    """Return a function that signs a GET without a query, as in Microsoft's "Authorize with Shared Key"."""
    try:
        key = b64decode(encoded_key, validate=True)
    except ValueError:
        raise BadInput(
            f"the secret of the storage account {account} is not an account key; it was not sent"
        ) from None

    def sign_request(method: str, url: str, headers: Mapping[str, str], _content: bytes) -> dict[str, str]:
        dated_headers = {**headers, "x-ms-date": formatdate(usegmt=True)}
        storage_headers = sorted(
            f"{name}:{value}" for name, value in dated_headers.items() if name.startswith("x-ms-")
        )
        # The eleven standard headers of the signature are all absent.
        text = "\n".join([method, *[""] * 11, *storage_headers, f"/{account}{urlsplit(url).path}"])
        signature = b64encode(hmac.digest(key, text.encode(), "sha256")).decode()
        return {**dated_headers, "authorization": f"SharedKey {account}:{signature}"}

    return sign_request


def _parse_sas_token(secret: str, account: str) -> dict[str, str]:
    """Return the query parameters of a shared access signature, or {} if the secret is empty.

    Raises BadInput for any other secret, because it must stay out of the URL.
    """
    parameters = dict(parse_qsl(secret))
    if secret and ("sig" not in parameters or ";" in secret):
        raise BadInput(
            f"the secret of the storage account {account} is not a shared access signature; it was not sent",
            hint="use `azure` or a SAS token (sv=...&sig=...); an account key needs `account_key: true`",
        )
    return parameters


def _read_gcs_state(backend: BackendSettings, workspace: str, environment: Mapping[str, str]) -> State:
    object_name = join(backend.prefix.strip("/"), f"{workspace}.tfstate")
    has_login = backend.secret_variable or backend.secret_file or backend.oauth
    login = backend if has_login else backend.model_copy(update={"google": True})
    service = login.build_service(
        f"the bucket {backend.bucket}", environment, default_url="https://storage.googleapis.com"
    )
    path = f"/storage/v1/b/{backend.bucket}/o/{quote(object_name, safe='')}"
    return _fetch_state_object(service, f"gs://{backend.bucket}/{object_name}", path, {"alt": "media"})


def _fetch_state_object(service: Service, source: str, path: str, params: Mapping[str, str]) -> State:
    with _open_state_reader(service) as reader:
        try:
            response = reader.fetch_response("GET", path, params)
        except ServiceRefused as error:
            if error.status == 404 and "ContainerNotFound" not in error.response_text:
                return State(source)
            raise
    try:
        modified_at = parsedate_to_datetime(response.headers.get("last-modified", ""))
    except ValueError:
        return State(source, response.body)
    return State(source, response.body, modified_at.replace(tzinfo=modified_at.tzinfo or UTC))


@contextmanager
def open_hcp_workspace(
    backend: BackendSettings, workspace: str, environment: Mapping[str, str]
) -> Iterator[tuple[ServiceReader, str]]:
    """Yield a reader, and the path of the workspace in the API."""
    name = backend.name or f"{backend.prefix}{workspace}"
    with _open_state_reader(_build_hcp_service(backend, environment)) as reader:
        document = _fetch_json_or_empty(
            reader, f"/api/v2/organizations/{quote(backend.organization)}/workspaces/{quote(name)}"
        )
        if not document:
            source = f"{backend.hostname}/{backend.organization}/{name}"
            raise NotFound(f"there is no workspace {source}, or our token may not read it")
        yield reader, f"/api/v2/workspaces/{quote(document.get_text('data', 'id'), safe='')}"


def _build_hcp_service(backend: BackendSettings, environment: Mapping[str, str]) -> Service:
    accept_header = {"accept": "application/vnd.api+json"}
    return backend.build_service(
        backend.hostname, environment, extra_headers=accept_header, default_url=f"https://{backend.hostname}"
    )


def _read_hcp_terraform_state(
    backend: BackendSettings, workspace: str, environment: Mapping[str, str]
) -> State:
    name = backend.name or f"{backend.prefix}{workspace}"
    source = f"{backend.hostname}/{backend.organization}/{name}"
    service = _build_hcp_service(backend, environment)
    with open_hcp_workspace(backend, workspace, environment) as (reader, path):
        variables = _fetch_hcp_workspace_variables(reader, path)
        state_version = _fetch_json_or_empty(reader, f"{path}/current-state-version").get_child(
            "data", "attributes"
        )
    if not state_version:
        return State(source, variables=variables)
    content = _download_hosted_state(service, state_version.get_text("hosted-state-download-url"))
    return State(source, content, parse_time_or_none(state_version.get_text("created-at")), variables)


def _fetch_hcp_workspace_variables(reader: ServiceReader, workspace_path: str) -> tuple[JsonView, ...]:
    """Fetch the effective variables of the workspace and its variable sets.

    Older versions of Terraform Enterprise list only the workspace's own variables.
    """
    response = _fetch_json_or_empty(reader, f"{workspace_path}/all-vars") or _fetch_json_or_empty(
        reader, f"{workspace_path}/vars"
    )
    effective_variables = (
        variable
        for variable in response.get_children("data")
        if not variable.get_child("relationships", "overwriter", "data")
    )
    return tuple(variable.get_child("attributes") for variable in effective_variables)


def _download_hosted_state(service: Service, url: str) -> bytes:
    """Download a state file.

    The token is sent only to the service's own host or, for HCP Terraform, to its storage host.
    """
    service_url, download_url = urlsplit(service.url), urlsplit(url)
    storage_hosts = (HCP_STORAGE_HOST,) if service_url.netloc == _HCP_HOST else ()
    if download_url.netloc not in (service_url.netloc, *storage_hosts):
        raise BadInput(
            f"{service.name} keeps the state at another host, {download_url.hostname}; it was not asked"
        )
    with _open_state_reader(replace(service, url=f"{service_url.scheme}://{download_url.netloc}")) as reader:
        return reader.download(
            f"{download_url.path}?{download_url.query}".rstrip("?"),
            (f"*.{service_url.hostname}", *storage_hosts),
        )


def _fetch_json_or_empty(reader: ServiceReader, path: str) -> JsonView:
    try:
        return JsonView(reader.get_json(path))
    except ServiceRefused as error:
        if error.status == 404:
            return JsonView({})
        raise


@contextmanager
def _open_state_reader(service: Service) -> Iterator[ServiceReader]:
    with closing(ServiceReader(replace(service, max_bytes=_MAX_STATE_BYTES))) as reader:
        yield reader


_STATE_READERS: Mapping[str, Callable[[BackendSettings, str, Mapping[str, str]], State]] = {
    "s3": _read_s3_state,
    "azurerm": _read_azure_blob_state,
    "gcs": _read_gcs_state,
    "cloud": _read_hcp_terraform_state,
    "remote": _read_hcp_terraform_state,
}
