"""A stand-in for Entra ID and its `az` command. Tokens hold only the claims that those commands registered."""

from __future__ import annotations

import json
import secrets
import time
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import pairwise
from pathlib import Path
from typing import Any
from urllib.parse import urlencode, urlsplit

from evals.install.company import Company
from tests.fakes.http_service import Reply, Request, served
from tests.fakes.identity_provider import build_redirect
from tests.fakes.identity_vendors import ENTRA, EntraServer

_HOST = "login.microsoftonline"
ISSUER = f"https://{_HOST}.example.com{ENTRA.path}"
GROUP_IDS = {name: str(uuid.uuid5(uuid.NAMESPACE_DNS, name)) for name in ("engineering", "sre")}
_AZ = """\
#!/bin/bash
cd "$(dirname "$0")/../entra"
case "$2 $3" in
  "app create") id=$(cat /proc/sys/kernel/random/uuid); printf '%s\\n' "$@" > "$id"; echo "$id" ;;
  "app update") printf '%s\\n' "$@" >> "$5" ;;
  "app credential") secret=$(openssl rand -hex 16); printf '%s\\n' --password "$secret" >> "$6"; echo "$secret" ;;
  "group show") cat "$5" ;;
esac
"""
_FORM = """\
<form method="post" action="{action}"><input type="hidden" name="prompt" value="login">
<input name="login" placeholder="sre-ana"><button type="submit">Sign in</button></form>"""


class Tenant(EntraServer):  # type: ignore[misc]  # the tests are not typed
    """Anybody signs in by name. Everybody is in `engineering`, and names that begin with `sre-` are in `sre` too."""

    def __init__(self, folder: Path) -> None:
        super().__init__()
        self._folder = folder

    @property
    def issuer(self) -> str:
        return ISSUER

    def answer_request(self, request: Request) -> Reply:
        if not request.path.endswith("/authorize"):
            return super().answer_request(request)
        application = self._read_application(request.query["client_id"])
        if application.get("--web-redirect-uris") != request.query["redirect_uri"]:
            return Reply(400, b"the redirect address is not registered")
        if request.method == "GET":
            form = _FORM.format(action=f"authorize?{urlencode(request.query)}")
            return Reply(200, form.encode(), {"content-type": "text/html"})
        code = self.authorize(request.query | {"login": request.form["login"]})
        return build_redirect(request.query, code=code)

    def issue_token(self, client_id: str, name: str, scope: str, nonce: str = "") -> str:
        """Return the ID token that this application gets for a person who has just signed in."""
        application = self._read_application(client_id)
        registered_claims = json.loads(application.get("--optional-claims", "{}")).get("idToken", [])
        self.optional_claims = [claim["name"] for claim in registered_claims]
        self.sends_groups = application.get("--set") == "groupMembershipClaims=SecurityGroup"
        self.claims = _describe_person(name)
        claims = self._select_claims({"scope": scope, "client_id": client_id})
        return str(self.token(**{"aud": client_id, "nonce": nonce, "groups": None, **claims}))

    def _exchange_code(self, request: Request) -> Reply:
        [(client_id, secret)] = self._collect_proofs(request).values()
        query = self._redeem_code(request.form)
        is_known = secrets.compare_digest(self._read_application(client_id).get("--password", ""), secret)
        if query is None or query["client_id"] != client_id or not is_known:
            return Reply.of({"error": "invalid_client"}, 401)
        token = self.issue_token(client_id, query["login"], query["scope"], query["nonce"])
        return Reply.of({"id_token": token, "token_type": "Bearer"})

    def _read_application(self, client_id: str) -> dict[str, str]:
        """Map each argument that `az` got for the application to the next one."""
        file = self._folder / Path(client_id).name
        return dict(pairwise(file.read_text(encoding="utf-8").splitlines())) if file.is_file() else {}


def _describe_person(name: str) -> dict[str, Any]:
    groups = ["engineering", "sre"] if name.startswith("sre-") else ["engineering"]
    return {
        **ENTRA.claims,
        "oid": str(uuid.uuid5(uuid.NAMESPACE_DNS, name)),
        "name": name,
        "email": f"{name}@example.com",
        "xms_edov": True,
        "auth_time": int(time.time()),
        "groups": [GROUP_IDS[group] for group in groups],
    }


@contextmanager
def open_tenant(company: Company) -> Iterator[Tenant]:
    """Serve the tenant, and put `az` into the user's shell."""
    folder = company.lab.home / "entra"
    folder.mkdir()
    for name, group_id in GROUP_IDS.items():
        (folder / name).write_text(group_id, encoding="utf-8")
    program = company.lab.home / "bin/az"
    program.write_text(_AZ, encoding="utf-8")
    program.chmod(0o755)
    tenant = Tenant(folder)
    with served(tenant.answer_request, methods=("GET", "POST"), keep_alive=False) as url:
        company.publish(_HOST, urlsplit(url).port or 0)
        company.wait_for(f"{ISSUER}/.well-known/openid-configuration")
        yield tenant
