"""Makes the fixtures with the commands of a release: `python -m tests.compat.release COMMIT PROGRAM`. See README.md.

The cluster and the identity provider are the tests' own, on loopback; the people are invented.
"""

from __future__ import annotations

import gzip
import json
import os
import pty
import re
import shlex
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from functools import cache
from pathlib import Path
from typing import Any

import httpx
import yaml
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from interlock.core.vendor_calls import OPT_OUT_VARIABLES

STATES = ("SUCCEEDED", "DENIED", "REVOKED", "APPROVED", "PROPOSED", "REQUESTED")
GIVEN = ("manifests", "pages", "policy")
PUBLISHED = (
    "answers", "audit-checkpoints.jsonl", "audit.jsonl", "audit.pub", "changes.json", "interlock.backup", "interlock.db.gz",
    "interlock.yaml", "policy", "recording", "replies.json",
)  # fmt: skip
KUBE, ISSUER = "http://kube.test", "http://id.test"
"""Stand in the fixtures for the servers on loopback."""
HERE = Path(__file__).resolve().parent
TEMPORARY_FIELDS = {"cap_delay"}
"""Present only while a cap counts the executions that the release stored. `test_surface.py` holds these names."""
RELEASES = (
    "35b23e1", "10d21f2b", "82ca05ea", "140b97ea", "9d8add9e", "e134f64b", "493dcdc05", "83c85b85e", "3209f4960",
    "64cd7503f",
)  # fmt: skip
"""What any of these stored must open."""
WITHOUT_SIGNED_WRITES = RELEASES[: RELEASES.index("493dcdc05")]
"""Their open proposals end as stale."""
LATEST_RELEASE = RELEASES[-1]
"""Its documented interfaces must keep working."""
COMMANDS: Mapping[str, str] = yaml.safe_load((HERE / "commands.yaml").read_text())
REQUESTS: Mapping[str, list[Any]] = yaml.safe_load((HERE / "requests.yaml").read_text())
TEXT = "login with password=hunter2-hunter2 and card 4111 1111 1111 1111\n"
"""What `redact` is given."""


def fixtures(release: str) -> Path:
    """The folder with what a release stored, answered and promised."""
    return HERE / "releases" / release


@cache
def load_promises(name: str) -> dict[str, Any]:
    """Return the `surface`, the `recipes` or the `gates` of the latest release."""
    text = (fixtures(LATEST_RELEASE) / f"{name}.yaml").read_text()
    return dict(yaml.load(text, Loader=getattr(yaml, "CSafeLoader", yaml.SafeLoader)))


def write_keys(state: Path) -> None:
    """The keys that sign the fixtures' decisions and record. They are made of these words, so they guard nothing."""
    key = Ed25519PrivateKey.from_private_bytes(b"the fixtures' key guards nothing")
    state.mkdir()
    for name in ("approvals.key", "audit.key"):
        (state / name).write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
        (state / name).chmod(0o600)


def settings(kube: str, issuer: str, signers: Mapping[str, str]) -> dict[str, Any]:
    """One cluster, two signers, four people."""
    people = {f"person:{name}": [f"oidc:{name}", f"local:{name}"] for name in ("ana", "bo", "cy", "dee")}
    return {
        "clusters": {"named": {"shop-eu": {"url": kube}}, "default": "shop-eu"},
        "identity": {"people": people, "oidc": {"issuer": issuer, "audience": "interlock"}},
        "policy": {"bundle": "policy", "signers": dict(signers)},
        "approvals": {
            "enabled": True,
            "clusters": {"shop-eu": {"write": {"url": kube}, "rights": "policy"}},
            "verify_seconds": 5,
        },
    }


class Release:
    """A terminal of Ana's in an empty folder."""

    def __init__(self, program: Path, folder: Path) -> None:
        self.program = program
        self.folder = folder
        self.environment = {
            **OPT_OUT_VARIABLES,
            "PATH": os.environ["PATH"],
            "HOME": str(folder),
            "LOGNAME": "ana",
            "INTERLOCK_STATE_DIR": "state",
            "INTERLOCK_CACHE_DIR": "cache",
        }

    def run(self, *arguments: str, codes: tuple[int, ...] = (0,), given: str = "") -> str:
        """What a command prints."""
        argv = [str(self.program), *arguments]
        done = subprocess.run(
            argv,
            cwd=self.folder,
            env=self.environment,
            input=given,
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode in codes, (arguments, done.returncode, done.stdout, done.stderr)
        return done.stdout

    def sign(self) -> dict[str, str]:
        """Two people sign the policy; their public keys."""
        said = {
            who: self.run("policy", "sign", "policy", "--key", f"{who}.key", "--as", f"oidc:{who}")
            for who in ("ana", "bo")
        }
        return {f"oidc:{who}": text[text.index("-----BEGIN") :] for who, text in said.items()}


class Changes:
    """Asks for changes and decides them."""

    def __init__(self, release: Release, provider: Any) -> None:
        self.release = release
        self.provider = provider

    def ask(self, note: str, namespace: str = "shop", *more: str) -> dict[str, Any]:
        """A change that waits for a decision."""
        arguments = {
            "kind": "Deployment",
            "namespace": namespace,
            "name": note,
            "annotations": '{"note": "after"}',
        }
        given = [part for key, value in arguments.items() for part in ("--arg", f"{key}={value}")]
        asked = self.release.run(
            "request", "annotate", *given, "--reason", f"say {note}", "--json", *more, codes=(5,)
        )
        return dict(json.loads(asked))

    def decide(self, verb: str, change: Mapping[str, Any], who: str, *codes: int) -> None:
        """Somebody who has just signed in decides."""
        token = self.provider.token(sub=who, auth_time=int(time.time()))
        named = ("--digest", change["digest"][:12], "--reason", "as discussed")
        self.release.run(verb, change["id"], "--token-file", "-", *named, codes=codes or (0,), given=token)

    def all_states(self) -> dict[str, str]:
        """One change in each state that lasts; their ids by state."""
        made = {state: self.ask(state.lower()) for state in ("SUCCEEDED", "DENIED", "REVOKED", "APPROVED")}
        made["PROPOSED"] = self.ask("proposed", "vault")
        self.decide("approve", made["SUCCEEDED"], "bo")
        self.decide("deny", made["DENIED"], "bo")
        self.release.run("revoke", made["REVOKED"]["id"], "--reason", "not needed")
        self.decide("approve", made["APPROVED"], "bo", 1)  # one an hour: this one waits
        self.decide("approve", made["PROPOSED"], "bo", 5)  # the first of two
        made["REQUESTED"] = self.ask("requested", "shop", "--config", "chat.yaml")
        return {state: change["id"] for state, change in made.items()}


def converse(release: Release) -> None:
    """Two conversations, one of them of two turns, and evidence that is too long for one page."""
    release.run("ask", "--replay", "demo", "why is settlement-export failing?")
    release.run("ask", "--replay", "demo", "--continue", "list the pods in settlement")
    release.run("ask", "--replay", "demo", "is there a runbook for OOMKilled?")
    long = ("log_search", "--replay", "demo", "limit=500")
    release.run("tools", "call", *long)


def store_markers(release: Release) -> None:
    """Store a note and an answer about different addresses. Each process of 9d8add9e calls its own `<email#1>`."""
    note = "first@example.com may approve refunds"
    release.run("notes", "add", "--replay", "demo", "--subject", "refunds", note, codes=(1,))
    confirm_note(release)
    runbook = release.folder / "team" / "refunds.md"
    runbook.parent.mkdir()
    runbook.write_text("# Refund approvers\n\nsecond@example.com and third@example.com approve refunds.\n")
    question = "is there a runbook for refund approvers such as second@example.com?"
    release.run("ask", "--replay", "demo", "--knowledge", "team", question)


def confirm_note(release: Release) -> None:
    """Confirm the proposed note, which takes a key press in a terminal."""
    keyboard, terminal = pty.openpty()
    command = ["setsid", "--ctty", str(release.program), "notes", "confirm", "--replay", "demo"]
    environment = {**release.environment, "TERM": "xterm"}
    with subprocess.Popen(
        command, cwd=release.folder, env=environment, stdin=terminal, stdout=terminal, stderr=terminal
    ) as process:
        # The prompt discards keys that were pressed before it appeared.
        while process.poll() is None:
            os.write(keyboard, b"y")
            with suppress(subprocess.TimeoutExpired):
                process.wait(timeout=1)
    os.close(keyboard)
    os.close(terminal)
    assert process.returncode == 0


@contextmanager
def serving(program: Sequence[str], folder: Path, environment: Mapping[str, str]) -> Iterator[httpx.Client]:
    """The service in a folder with settings, for the person who runs it on this machine."""
    settings = yaml.safe_load((folder / "interlock.yaml").read_text())
    del settings["identity"]
    # What was stored is older every year: nothing of it may expire while it is read.
    local = {**settings, "approvals": {"enabled": True, "split": True}, "store": {"retention_days": 36_500}}
    (folder / "local.yaml").write_text(yaml.safe_dump(local))
    argv = [*program, "serve", "--config", "local.yaml", "--port", "0"]
    with subprocess.Popen(argv, cwd=folder, env=environment, stderr=subprocess.PIPE, text=True) as server:
        try:
            assert server.stderr is not None
            url = next(found[0] for line in server.stderr if (found := re.search(r"http://[\w.:]+", line)))
            with httpx.Client(base_url=url, trust_env=False, timeout=60) as client:
                yield client
        finally:
            server.send_signal(signal.SIGINT)
            server.communicate(timeout=60)


def replies(client: httpx.Client, ids: Mapping[str, str]) -> dict[str, Any]:
    """What the service answers to each request of `requests.yaml`."""
    said = {}
    for name, (method, path, *body) in REQUESTS.items():
        got = client.request(method, path.format_map(ids), json=body[0] if body else None)
        said[name] = {"code": got.status_code, "out": got.json()}
    return said


def record(release: Release) -> None:
    """Record a cluster: the shipped replay, served."""
    argv = [str(release.program), "replay", "serve", "demo"]
    with subprocess.Popen(
        argv,
        cwd=release.folder,
        env=release.environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    ) as server:
        assert server.stdout is not None
        said = next(line for line in server.stdout if "http://" in line)
        url = re.search(r"http://[\d.:a-z]+", said)
        assert url
        release.run("replay", "record", "recording", "-n", "ml-platform", "--cluster-url", url[0])
        server.terminate()


def answers(release: Release, ids: Mapping[str, str]) -> None:
    """What each command answers, and its exit code."""
    for name, command in COMMANDS.items():
        argv = [str(release.program), *shlex.split(command.format_map(ids))]
        done = subprocess.run(
            argv,
            cwd=release.folder,
            env=release.environment,
            input=TEXT,
            capture_output=True,
            text=True,
            check=False,
        )
        print(name, done.returncode, len(done.stdout), done.stderr.strip()[-200:])  # noqa: T201
        (release.folder / "answers").mkdir(exist_ok=True)
        said = {"code": done.returncode, "out": [json.loads(line) for line in done.stdout.splitlines()]}
        (release.folder / "answers" / f"{name}.json").write_text(json.dumps(said) + "\n")


def make(program: Path, folder: Path) -> None:
    """Everything, into `folder`."""
    from tests.fakes.changing_kube import changing_kube
    from tests.fakes.collector import collecting
    from tests.fakes.identity_provider import running_provider

    release = Release(program, folder)
    for name in GIVEN:
        shutil.copytree(
            fixtures(RELEASES[0]) / name, folder / name, ignore=shutil.ignore_patterns("signatures.json")
        )
    write_keys(folder / "state")
    with changing_kube() as kube, running_provider() as provider, collecting() as collector:
        for state in STATES:
            kube.add("vault" if state == "PROPOSED" else "shop", state.lower())
        held = settings(kube.url, provider.issuer, release.sign())
        (folder / "interlock.yaml").write_text(yaml.safe_dump(held))
        split = {**held, "approvals": {"enabled": True, "split": True}}
        (folder / "chat.yaml").write_text(yaml.safe_dump(split))
        release.run("token", "create", "svc:grafana", "--scope", "metrics")
        release.run("audit", "hold", "oidc:ana", "--reason", "case 4711")
        release.run("halt", "--reason", "odd requests")
        token = provider.token(sub="bo", auth_time=int(time.time()))
        release.run("resume", "--reason", "a test", "--token-file", "-", given=token)
        release.environment["LOGNAME"] = "dee"
        release.run("ask", "--replay", "demo", "list the nodes")
        release.environment["LOGNAME"] = "ana"
        store_markers(release)
        converse(release)
        with serving([str(program)], folder, release.environment):
            pass  # it notes its configuration when it starts
        record(release)
        ids = Changes(release, provider).all_states()
        (folder / "changes.json").write_text(json.dumps(ids, indent=1) + "\n")
        siem = {**held, "audit": {"push": {"url": collector.url}}}
        (folder / "siem.yaml").write_text(yaml.safe_dump(siem))
        release.run("audit", "push", "--config", "siem.yaml")
        release.run("audit", "checkpoint")
        (folder / "audit.pub").write_text(release.run("audit", "key"))
        release.run("audit", "export", "-o", "audit.jsonl")
        shutil.copy(folder / "state" / "audit-checkpoints.jsonl", folder)
        release.run("store", "backup", "interlock.backup")
        with sqlite3.connect(next((folder / "state").glob("*.db"))) as database:
            database.execute("VACUUM INTO ?", (str(folder / "interlock.db"),))
        answers(release, ids)
        with serving([str(program)], folder, release.environment) as client:
            said = json.dumps(replies(client, ids), indent=1)
        (folder / "replies.json").write_text(said + "\n")


def publish(folder: Path, target: Path) -> None:
    """What was made becomes the fixtures: no private key, no token, no port of this run."""
    held = yaml.safe_load((folder / "interlock.yaml").read_text())
    ports = {held["clusters"]["named"]["shop-eu"]["url"]: KUBE, held["identity"]["oidc"]["issuer"]: ISSUER}
    packed = gzip.compress((folder / "interlock.db").read_bytes(), mtime=0)
    (folder / "interlock.db.gz").write_bytes(packed)
    for name in {*PUBLISHED, *GIVEN}:
        shutil.rmtree(target / name, ignore_errors=True)
        if (folder / name).is_dir():
            shutil.copytree(folder / name, target / name)
        else:
            shutil.copyfile(folder / name, target / name)
    for file in (target / "interlock.yaml", target / "replies.json", *(target / "answers").iterdir()):
        text = file.read_text()
        for url, name in ports.items():
            text = text.replace(url, name)
        file.write_text(text)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        make(Path(sys.argv[2]).absolute(), Path(scratch))
        publish(Path(scratch), fixtures(sys.argv[1]))
