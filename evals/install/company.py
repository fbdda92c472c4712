"""What a team has before it installs: a private CA, DNS names, an ingress controller, PostgreSQL and an OIDC provider.

All are real programs: CoreDNS, Traefik, PostgreSQL and oidc-provider. Traefik sends requests to the pods in turn.
"""

from __future__ import annotations

import json
import secrets
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from evals.bench import node
from evals.install import page
from evals.install.client import Client
from evals.install.lab import NODE_IP, Lab, conda_program, free_port, until
from evals.lab.cluster import KIT, report

HERE = Path(__file__).parent
CHAT = "https://interlock.ops.example.com"
APPROVALS = "https://approvals.ops.example.com"
TEAM = "Without init"
TRAEFIK = "traefik=3.7.1"
_DATABASE = ("-n", "database")
_NAMES = (
    "interlock.ops",
    "approvals.ops",
    "id",
    "models",
    "git",
    "forge",
    "aws",
    "providers",
    "login.microsoftonline",
)
CERTIFICATES = """
key='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 7'
openssl req -x509 $key -subj /CN=company -keyout ca.key -out ca.crt -addext keyUsage=keyCertSign
openssl req -x509 $key -subj /CN=example.com -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key \
  -addext basicConstraints=CA:FALSE -addext 'subjectAltName=DNS:*.example.com,DNS:*.ops.example.com,DNS:*.microsoftonline.example.com'
openssl x509 -in tls.crt -pubkey -noout | openssl pkey -pubin -outform der | openssl dgst -sha256 -binary | base64
"""


@dataclass(frozen=True)
class Company:
    """`port` of 127.0.0.1 leads to the ingress; `fingerprint` is that of its certificate's key."""

    lab: Lab
    port: int
    fingerprint: str

    @property
    def ingress_log(self) -> Path:
        """Traefik's access log, one JSON object a line."""
        return self.lab.home / "ingress.log"

    def client(self) -> Client:
        """Return an HTTPS client without cookies."""
        return Client(self.port, self.lab.home / "ca.crt")

    def browser_arguments(self) -> tuple[str, str]:
        """Return what makes Chromium trust our certificate, and resolve our names and no other."""
        return (
            f"--host-resolver-rules=MAP *.example.com 127.0.0.1:{self.port}, MAP * ~NOTFOUND",
            f"--ignore-certificate-errors-spki-list={self.fingerprint}",
        )

    def publish(self, name: str, port: int) -> None:
        """Serve a port of 127.0.0.1 as https://NAME.example.com."""
        self.lab.kit("expose.sh", str(port))
        service = {"loadBalancer": {"servers": [{"url": f"http://{NODE_IP}:{port}"}]}}
        router = {"rule": f"Host(`{name}.example.com`)", "service": name, "tls": {}}
        self.configure_ingress(name, {"http": {"routers": {name: router}, "services": {name: service}}})

    def configure_ingress(self, name: str, configuration: Mapping[str, object]) -> None:
        """Write a file that Traefik reads as it runs."""
        (self.lab.home / "traefik" / f"{name}.yaml").write_text(json.dumps(configuration), encoding="utf-8")

    def sql(self, statements: str, database: str = "interlock") -> list[str]:
        """Run statements as the server's administrator, and return the rows."""
        psql = ("psql", "-qAt", "-v", "ON_ERROR_STOP=1", database)
        return self.lab.kubectl(
            *_DATABASE, "exec", "-i", "postgres-0", "--", *psql, stdin=statements
        ).splitlines()

    def make_database(self) -> None:
        """Create the database as the page says."""
        password = self.lab.variables["POSTGRES_PASSWORD"]
        self.sql(page.block(TEAM, "sql").replace("POSTGRES_PASSWORD", password), "postgres")

    def run_database(self, *, running: bool) -> None:
        """Start PostgreSQL or shut it down, and wait for that."""
        self.lab.kubectl(*_DATABASE, "scale", "statefulset/postgres", f"--replicas={int(running)}")
        if running:
            self.lab.kubectl(*_DATABASE, "rollout", "status", "statefulset/postgres", "--timeout=300s")
        else:
            self.lab.kubectl(*_DATABASE, "wait", "pod/postgres-0", "--for=delete", "--timeout=120s")

    def install(self) -> None:
        """Install with the values of the page, and wait until the ingress leads to both sides."""
        report("installing for a team")
        (self.lab.home / "values.yaml").write_text(page.block(TEAM, "yaml"), encoding="utf-8")
        self.lab.shell(page.block(TEAM))
        self.wait_for_ingress()

    def wait_for_ingress(self) -> None:
        """Return when both hosts answer."""
        for url in (CHAT, APPROVALS):
            self.wait_for(f"{url}/readyz")

    def wait_for(self, url: str) -> None:
        """Return when the address answers 200."""
        until(url, lambda: self.client().send(url).status == 200)


@contextmanager
def open_company(lab: Lab, *, has_provider: bool = True) -> Iterator[Company]:
    """Start everything, and put the passwords into the user's shell."""
    report("starting DNS, ingress, PostgreSQL and the identity provider")
    lab.variables |= {
        "POSTGRES_PASSWORD": f"p@ss:/%{secrets.token_hex(8)}",  # characters that a URL would have to escape
        "OIDC_CLIENT_SECRET": secrets.token_hex(16),
        "APPROVALS_CLIENT_SECRET": secrets.token_hex(16),
    }
    company = Company(lab, free_port(), lab.shell(CERTIFICATES).strip())
    _add_names(lab)
    lab.shell(
        "kubectl create namespace database; kubectl -n database create secret tls tls --cert=tls.crt --key=tls.key"
    )
    lab.kubectl(*_DATABASE, "apply", "-f", str(HERE / "postgres.yaml"))
    with ExitStack() as stack:
        stack.callback(lab.uninstall_release, "database")
        stack.enter_context(_ingress(company))
        if has_provider:
            stack.enter_context(_identity_provider(company))
        company.run_database(running=True)
        yield company


def _add_names(lab: Lab) -> None:
    hosts = f"{NODE_IP} {' '.join(f'{name}.example.com' for name in _NAMES)}\n10.96.0.50 db.example.com"
    corefile = lab.get("-n", "kube-system", "configmap/coredns").get_text("data", "Corefile")
    if hosts in corefile:
        return
    patch = {"data": {"Corefile": f"{corefile}example.com:53 {{\nhosts {{\n{hosts}\n}}\n}}\n"}}
    lab.kubectl("-n", "kube-system", "patch", "configmap/coredns", "--patch", json.dumps(patch))
    lab.kubectl("-n", "kube-system", "rollout", "restart", "deployment/coredns")
    lab.kubectl("-n", "kube-system", "rollout", "status", "deployment/coredns", "--timeout=120s")


@contextmanager
def _ingress(company: Company) -> Iterator[None]:
    lab, home = company.lab, company.lab.home
    (home / "traefik").mkdir()
    certificate = {"certFile": str(home / "tls.crt"), "keyFile": str(home / "tls.key")}
    company.configure_ingress("tls", {"tls": {"stores": {"default": {"defaultCertificate": certificate}}}})
    options = (
        *(
            "--entryPoints.https.address=:443",
            "--entryPoints.https.http.tls=true",
            "--providers.kubernetesIngress=true",
        ),
        *(f"--providers.file.directory={home / 'traefik'}", "--global.checkNewVersion=false"),
        *("--accessLog=true", "--accessLog.format=json"),
    )
    with lab.background([KIT / "in.sh", conda_program("traefik", TRAEFIK), *options], company.ingress_log):
        lab.kit("forward.sh", "node:443", str(company.port))
        yield


@contextmanager
def _identity_provider(company: Company) -> Iterator[None]:
    locked, port = HERE / "npm" / "provider", free_port()
    variables = {"MODULES": str(node.install(locked)), "PORT": str(port)}
    log = company.lab.home / "provider.log"
    with company.lab.background([node.node(), locked / "provider.mjs"], log, variables):
        company.publish("id", port)
        company.wait_for("https://id.example.com/.well-known/openid-configuration")
        yield
