"""Microsoft's login, Graph's drive API and the download host, for one site with one document library.

Lists have two rows a page. Content is a redirect to an address that carries its own token.
"""

from dataclasses import dataclass

from tests.fakes.http_service import Reply, Service

HOSTS = ("login.microsoftonline.com", "graph.microsoft.com", "acme.sharepoint.test")
SECRET = "client-secret-of-the-test"
DOWNLOAD_TOKEN = "download-token"
DRIVE_PATH = "/v1.0/sites/site-1/drives/drive-1"


def build_grant(kind, grantee_id, *, roles=("read",), login_suffix=""):
    identity = {kind: {"id": grantee_id, "displayName": "Operations"}}
    if kind == "group":
        login_name = f"c:0o.c|federateddirectoryclaimprovider|{grantee_id}{login_suffix}"
        identity["siteUser"] = {"id": "9", "loginName": login_name}
    return {"id": grantee_id, "roles": roles, "grantedToV2": identity}


SITE_GRANTS = tuple(build_grant("siteGroup", group_id) for group_id in "345")


@dataclass
class File:
    name: str
    content: bytes | None
    permissions: tuple | None = SITE_GRANTS
    """Graph refuses content or permissions that are None."""
    size: int = 100


class SharePoint(Service):
    """The files are in the folder `Ops` of the site `Ops`."""

    def __init__(self, tls):
        self.tls = tls
        self.files = []
        self.library_permissions = SITE_GRANTS
        self.downloaded_names = []
        self.next_statuses = []

    def answer_request(self, request):
        if request.headers["host"] == HOSTS[0]:
            if request.form["client_secret"] != SECRET:
                return Reply.of({"error": "invalid_client", "error_description": "AADSTS7000215"}, 401)
            return Reply.of({"token_type": "Bearer", "access_token": "graph-token"})
        if request.headers["host"] == HOSTS[2]:
            file = self.files[int(request.query["id"])]
            self.downloaded_names.append(file.name)
            if file.content is None or "authorization" in request.headers:
                return Reply(403)
            return Reply(200, file.content)
        if request.headers.get("authorization") != "Bearer graph-token":
            return Reply.of({"error": {"code": "InvalidAuthenticationToken"}}, 401)
        if self.next_statuses:
            return Reply.of({"error": {}}, self.next_statuses.pop(), retry_after="0")
        return self._answer_graph_request(request)

    def _answer_graph_request(self, request):
        folder = {"id": "folder-1", "name": "Ops", "folder": {}}
        match request.path.removeprefix(DRIVE_PATH).split("/")[1:]:
            case ["v1.0", "sites"]:
                rows = [{"id": "site-1", "name": "Ops"}]
            case ["v1.0", "sites", "site-1", "drives"]:
                rows = [{"id": "drive-0", "name": "Contracts"}, {"id": "drive-1", "name": "Documents"}]
            case ["v1.0", "sites", "site-1", "drive"]:
                return Reply.of({"id": "drive-1", "name": "Documents"})
            case ["root:", "Ops"]:
                return Reply.of(folder)
            case ["items", "root", "children"]:
                rows = [folder]
            case ["items", "folder-1", "children"]:
                rows = [_describe_file(index, file) for index, file in enumerate(self.files)]
            case ["items", "root", "permissions"]:
                rows = self.library_permissions
            case ["items", file_id, "permissions"]:
                rows = self.files[int(file_id)].permissions
            case ["items", file_id, "content"]:
                return Reply(
                    302, headers={"location": f"https://{HOSTS[2]}/?id={file_id}&tempauth={DOWNLOAD_TOKEN}"}
                )
            case _:
                return Reply.of({"error": {"code": "itemNotFound"}}, 404)
        return self._paginate_rows(request, rows)

    def _paginate_rows(self, request, rows):
        if rows is None:
            return Reply.of({"error": {"code": "accessDenied"}}, 403)
        start = int(request.query.get("$skiptoken", 0))
        page = {"value": rows[start : start + 2]}
        if rows[start + 2 :]:
            page["@odata.nextLink"] = f"https://{HOSTS[1]}{request.path}?$skiptoken={start + 2}"
        return Reply.of(page)


def _describe_file(index, file):
    return {
        "id": str(index),
        "name": file.name,
        "size": file.size,
        "eTag": str(hash(file.content)),
        "webUrl": f"https://{HOSTS[2]}/sites/Ops/{file.name}",
        "file": {"mimeType": "application/octet-stream"},
    }
