"""Fills a Secret with random keys: make_keys.py SECRET KEY...

The chart runs it before each install and upgrade, so that rendering needs neither the cluster nor random values.
It never changes a key that exists, and prints names only.
"""

import json
import os
import secrets
import ssl
import sys
from http.client import HTTPSConnection
from pathlib import Path

ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")


def call(method: str, path: str, body: object = None) -> dict | None:
    """Send a request about this namespace's Secrets; None when the one that is read does not exist."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # noqa: TID251 - this script runs without Interlock
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    context.load_verify_locations(ACCOUNT / "ca.crt")
    server = HTTPSConnection(
        os.environ["KUBERNETES_SERVICE_HOST"],
        int(os.environ["KUBERNETES_SERVICE_PORT"]),
        timeout=30,
        context=context,
    )
    headers = {
        "Authorization": f"Bearer {(ACCOUNT / 'token').read_text()}",
        "Content-Type": "application/json",
    }
    url = f"/api/v1/namespaces/{(ACCOUNT / 'namespace').read_text()}/secrets{path}"
    server.request(method, url, None if body is None else json.dumps(body), headers)
    response = server.getresponse()
    if (method, response.status) == ("GET", 404):
        return None
    if response.status >= 300:
        sys.exit(f"{method} {url} answered {response.status} {response.reason}")
    return json.load(response)


def main(name: str, *keys: str) -> None:
    """Add the keys that the Secret lacks. A write between our read and ours fails the Job, which then runs again."""
    existing = call("GET", f"/{name}")
    secret = existing or {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}}
    missing = {key: secrets.token_hex(32) for key in keys if key not in secret.get("data", {})}
    if missing:
        method, path = ("PUT", f"/{name}") if existing else ("POST", "")
        call(method, path, secret | {"stringData": missing})
    sys.stdout.write(f"Secret {name}: made {', '.join(missing) or 'nothing'}\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
