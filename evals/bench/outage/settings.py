"""The settings that the chart renders from the values of `init --team`, with addresses on loopback."""

from __future__ import annotations

import json
import secrets
import subprocess  # noqa: TID251 - reads a constant of another checkout
import sys
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING, Any

import yaml

from evals.bench.outage.chat import ALERT_CHANNEL
from evals.bench.outage.scripts import CLUSTER
from evals.bench.outage.service import Service

if TYPE_CHECKING:
    from evals.bench.outage.rig import Rig

DRAIN_SECONDS = 610
_PRINT_SWITCHES = (
    "import json; from interlock.core.policy.change_rules import STARTING_SWITCHES;"
    "print(json.dumps(STARTING_SWITCHES))"
)


def build_replica_settings(rig: Rig, replica: Service) -> dict[str, Any]:
    settings = _build_common_settings(rig, replica)
    settings["clusters"]["cache"] = True
    slack = rig.chat.slack
    model = {"url": rig.model.url, "key_variable": "STUB_KEY", "api": "chat"}
    return settings | {
        "agent": {"model": "openai:paced", "models": {"openai:paced": model}, "advice": True},
        "alerts": {"channel": ALERT_CHANNEL},
        "history": {"enabled": True},
        "mcp": {"stateless": True},
        "redaction": {"unredacted_search": {}},
        "slack": {
            "bot_token": slack.app.bot_token,
            "app_token": slack.app.app_token,
            "api_url": slack.api_url,
            "hear_replies": True,
        },
    }


def build_approvals_settings(rig: Rig) -> dict[str, Any]:
    settings = _build_common_settings(rig, rig.approvals)
    settings["approvals"]["key"] = _create_key(rig.folder / "approvals.key")
    settings["approvals"]["clusters"] = {CLUSTER: {"write": {"url": rig.cluster_url}, "rights": "policy"}}
    return settings


def _build_common_settings(rig: Rig, service: Service) -> dict[str, Any]:
    names = [user.lower() for user in rig.chat.users]
    return {
        "serve": {
            "port": service.port,
            "log_format": "json",
            "session_key": _create_key(rig.folder / "session.key"),
            "drain_seconds": DRAIN_SECONDS,
        },
        "clusters": {"default": CLUSTER, "named": {CLUSTER: {"url": rig.cluster_url}}},
        "audit": {
            "signing_key": _create_key(rig.folder / "audit.key"),
            "checkpoints": ["database", "log", str(service.home / "audit-checkpoints.jsonl")],
        },
        "store": {"url": rig.store_url, "wait_seconds": 120},
        "identity": {
            "tokens": {
                scope: {"token": token, "scopes": [scope]} for scope, token in rig.token_by_scope.items()
            },
            "people": {f"person:{name}": [f"{name}@example.com", f"oidc:{name}"] for name in names},
            "oidc": {"issuer": rig.identity_provider.issuer, "audience": "interlock"},
        },
        "policy": {
            "access": {"approve": ["sre"], "operate": ["sre"]},
            "changes": _read_starting_switches(rig.options.checkout),
        },
        "approvals": {
            "enabled": True,
            "split": True,
            "url": rig.approvals.url,
            "steps": True,
            "edits": _read_starting_edits(rig.options.checkout),
        },
    }


def _read_starting_edits(checkout: Path) -> dict[str, Any]:
    edits = yaml.safe_load((checkout / "deploy/chart/files/edits.yaml").read_text(encoding="utf-8"))
    return {**edits["starting_set"], **edits["defaults"]}


@cache
def _read_starting_switches(checkout: Path) -> dict[str, bool]:
    """Ask the checkout, because an earlier commit refuses the switches that came after it."""
    environment = {"PYTHONPATH": str(checkout / "src")}
    output = subprocess.check_output([sys.executable, "-c", _PRINT_SWITCHES], env=environment)
    return dict(json.loads(output))


@cache
def _create_key(path: Path) -> str:
    path.touch(mode=0o600)
    path.write_text(secrets.token_hex(32), encoding="utf-8")
    return str(path)
