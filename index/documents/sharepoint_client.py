"""Gives llama-index's SharePoint reader timeouts, retries, connection settings and downloads of limited size.

The reader has no hook for its requests, so private methods are replaced, and the extra pins its minor version.
"""

from __future__ import annotations

from collections.abc import Mapping
from http import HTTPStatus
from typing import Any
from urllib.parse import quote

import requests  # noqa: TID251 - the reader's own library
from llama_index.readers.microsoft_sharepoint import SharePointReader
from urllib3.util import Retry  # noqa: TID251

from interlock.core.errors import BadInput, Unreachable
from interlock.core.formats.json_view import JsonView, parse_json_view
from interlock.core.http.requests_session import create_requests_session
from interlock.core.services.settings import ServiceAccess
from interlock.index.documents.connection_settings import build_tls_and_proxy_arguments

_GRAPH_URL = "https://graph.microsoft.com/"
_TIMEOUT_SECONDS = 60.0
_CHUNK_BYTES = 65_536
# Only statuses are retried: urllib3 logs other retries with their URL, and a download's URL holds a token.
_RETRIES = Retry(5, connect=0, read=0, other=0, status_forcelist=(429, 502, 503, 504), backoff_factor=1)


class SharePointClient(SharePointReader):  # type: ignore[misc]
    """Reads one document library. Call `list_files` first, which finds the site and the library."""

    def __init__(self, arguments: Mapping[str, Any], connection: ServiceAccess) -> None:
        super().__init__(**arguments)
        self._files: list[JsonView] = []
        self._request_options = {"timeout": _TIMEOUT_SECONDS, **build_tls_and_proxy_arguments(connection)}
        self._session = create_requests_session(_RETRIES)
        self._session.headers.update(connection.get_unmasked_headers())

    def list_files(self, *, is_recursive: bool) -> list[JsonView]:
        """Return Graph's record of each file.

        The reader's paths are not used, because it drops a folder that has the name of the site from them.
        """
        self._files = []
        token = self._get_access_token()
        self._site_id_with_host_name = self._get_site_id_with_host_name(token, self.sharepoint_site_name)
        self._drive_id = self._select_library_id()
        folder_id = self.sharepoint_folder_id
        if not folder_id and self.sharepoint_folder_path:
            folder_id = self._get_sharepoint_folder_id(quote(self.sharepoint_folder_path.strip("/")))
        self._list_folder_contents(folder_id or "root", is_recursive, "")
        return self._files

    def fetch_permissions(self, item_id: str) -> list[JsonView]:
        """Return the permissions of a file or of `root`, or none if Graph refuses them.

        The reader's own summary leaves out the roles, and whether only a group's owners are meant.
        """
        try:
            rows = self._get_all_items_with_pagination(f"{self._build_item_url(item_id)}/permissions")
        except requests.HTTPError:
            return []
        return [JsonView(row) for row in rows]

    def download_file(self, item_id: str, max_bytes: int) -> bytes:
        """Return a file's content, and stop as soon as it exceeds `max_bytes`."""
        content = bytearray()
        try:
            with self._send_get_with_retry(f"{self._build_item_url(item_id)}/content") as response:
                for chunk in response.iter_content(_CHUNK_BYTES):
                    content += chunk
                    if len(content) > max_bytes:
                        break
        except requests.RequestException as error:  # its message has the URL
            reason = type(error).__name__ if error.response is None else error.response.status_code
            raise Unreachable(f"a download from SharePoint failed: {reason}") from None
        return bytes(content)

    def _select_library_id(self) -> str:
        """Without a name, the reader would take the first library that Graph lists, and not the default one."""
        library_id: str = self._get_drive_id()  # it also sets the address of the libraries
        if self.drive_id or self.drive_name:
            return library_id
        url = f"{_GRAPH_URL}v1.0/sites/{self._site_id_with_host_name}/drive"
        return str(self._send_get_with_retry(url).json()["id"])

    def _build_item_url(self, item_id: str) -> str:
        return f"{self._drive_id_endpoint}/{self._drive_id}/items/{quote(item_id, safe='')}"

    def _get_all_items_with_pagination(self, endpoint: str) -> list[dict[str, Any]]:
        rows: list[dict[str, Any]] = super()._get_all_items_with_pagination(endpoint)
        self._files += [JsonView(row) for row in rows if "file" in row]
        return rows

    def _get_access_token(self) -> str:
        form = {
            "grant_type": "client_credentials",
            "client_id": self.client_id,
            "client_secret": self.client_secret,
            "scope": f"{_GRAPH_URL}.default",
        }
        url = f"https://login.microsoftonline.com/{quote(self.tenant_id, safe='')}/oauth2/v2.0/token"
        response = self._session.post(url, data=form, allow_redirects=False, **self._request_options)
        reply = parse_json_view(response.text)
        if not reply.get_text("access_token"):
            reason = reply.get_text("error_description") or response.status_code
            raise Unreachable(f"Microsoft refused the login: {reason}")
        return reply.get_text("access_token")

    def _send_get_with_retry(self, url: str) -> requests.Response:
        if not url.startswith(_GRAPH_URL):
            raise BadInput("SharePoint continues a list at an address outside Microsoft Graph")
        response = self._send_get(url)
        if response.status_code == HTTPStatus.UNAUTHORIZED:
            response.close()
            self._authorization_headers = {"Authorization": f"Bearer {self._get_access_token()}"}
            response = self._send_get(url)
        if not response.ok:
            response.close()
        response.raise_for_status()
        return response

    def _send_get(self, url: str) -> requests.Response:
        return self._session.get(
            url, headers=self._authorization_headers, stream=True, **self._request_options
        )
