"""The split installation behind the identity provider of the install proofs, oidc-provider, with its own login forms.

Any password works. Names that begin with `sre-` approve, those with `audit-` read the audit log, and others ask.
"""

import subprocess
from contextlib import contextmanager
from pathlib import Path

from evals.bench import node
from tests.support.browser.served import free_port
from tests.support.browser.split import serve_split

_PROVIDER = Path(node.__file__).parents[1] / "install" / "npm" / "provider"
_ACCESS = {
    "ask": ["engineering"],
    "request": ["engineering", "sre"],
    "approve": ["sre"],
    "operate": ["audit"],
}


@contextmanager
def serve_split_with_real_provider(folder, **extra_sections):
    provider_port, chat_port, approvals_port = (free_port() for _ in range(3))
    issuer, secret = f"http://127.0.0.1:{provider_port}", "only-for-tests"
    variables = {
        "MODULES": str(node.install(_PROVIDER)),
        "PORT": str(provider_port),
        "ISSUER": issuer,
        "CHAT_URL": f"http://localhost:{chat_port}",
        "APPROVALS_URL": f"http://127.0.0.1:{approvals_port}",
        "OIDC_CLIENT_SECRET": secret,
        "APPROVALS_CLIENT_SECRET": secret,
        "HAS_NAMES": "yes",
    }
    clients = [
        {"issuer": issuer, "audience": client_id, "client_id": client_id, "client_secret": secret}
        for client_id in ("interlock", "interlock-approvals")
    ]
    command = [node.node(), _PROVIDER / "provider.mjs"]
    with subprocess.Popen(command, env=variables, stdout=subprocess.PIPE, text=True) as provider:
        try:
            assert "listening\n" in provider.stdout
            sections = {"policy": {"access": _ACCESS}, **extra_sections}
            with serve_split(folder, oidc=clients, ports=(chat_port, approvals_port), **sections) as split:
                yield split
        finally:
            provider.terminate()


def fill_login_forms(tab, name):
    """Sign in and consent, until the provider sends the browser back."""
    while tab.script("location.pathname").startswith("/interaction/"):
        for field, text in (("login", name), ("password", "any")):
            if tab.script(
                f"(box => !!box && (box.select(), true))(document.querySelector('[name={field}]'))"
            ):
                tab.type(text)
        tab.script("document.querySelector('button[type=submit]').focus()")
        tab.submit()
