"""Opens the demo's runtime.

Guarantee: it reads none of the user's settings, and its only cluster is the demo's own, on loopback.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import TYPE_CHECKING, cast

from interlock.core.identity import local_principal
from interlock.core.settings import Settings
from interlock.core.settings.load import resolve_cache_dir
from interlock.surfaces.demo.folder import DemoFolder
from interlock.surfaces.demo.roles import APPROVER, REQUESTER, ROLES, build_role_principal

if TYPE_CHECKING:
    from pydantic import JsonValue

    from interlock.agent.runtime import Runtime

_WATCH_SECONDS = 180
"""The recording of the recovery ends soon after that."""


def build_demo_settings(
    flags: Mapping[str, JsonValue], folder: DemoFolder, cluster_url: str = ""
) -> Settings:
    """Build the demo's settings. `flags` add sections, and keys of `identity`."""
    from interlock.replay.demo.cluster import DEMO_CLUSTER

    people: JsonValue = {
        build_role_principal(REQUESTER).id: [local_principal().id],
        build_role_principal(APPROVER).id: [],
    }
    role_entries: JsonValue = [f"user:{build_role_principal(role).id}" for role in ROLES]
    sections: dict[str, JsonValue] = {
        "clusters": {"named": {DEMO_CLUSTER: {"url": cluster_url}}},
        "knowledge": {"folders": [str(folder.repository)]},
        "identity": {**cast("dict[str, JsonValue]", flags.get("identity", {})), "people": people},
        "policy": {"access": {"approve": role_entries, "operate": role_entries}},
        "approvals": {
            "enabled": True,
            "clusters": {DEMO_CLUSTER: {"write": {"url": cluster_url}, "rights": "policy"}},
            # Nothing happens in a recording while one waits.
            "verify_seconds": 1,
            "stable_seconds": 0,
            "watch_seconds": _WATCH_SECONDS,
        },
    }
    return Settings({**flags, **sections})


@contextmanager
def open_demo_runtime(
    flags: Mapping[str, JsonValue] | None = None,
    *,
    role: str = REQUESTER,
    environment: Mapping[str, str] = os.environ,
) -> Iterator[Runtime]:
    """Open the demo as one of its roles. `environment` locates its folder, and holds the key of a model."""
    from interlock.agent.runtime import open_runtime
    from interlock.replay.demo.cluster import DemoCluster
    from interlock.replay.server import ReplayServer

    flags = flags or {}
    folder = DemoFolder.from_environment(environment)
    cluster = DemoCluster(folder.state_dir / "cluster.json", _apply_patch)
    with (
        folder.use(),
        ReplayServer(cluster.incident_view, respond=cluster.respond) as server,
        open_runtime(
            build_demo_settings(flags, folder, server.url),
            principal=build_role_principal(role),
            state_dir=folder.state_dir,
            cache_dir=resolve_cache_dir(environment),
            environment=environment if "agent" in flags else {},
            demo=cluster,
        ) as runtime,
    ):
        yield runtime


def _apply_patch(target: JsonValue, patch: JsonValue) -> JsonValue:
    from interlock.approvals.clusters.patches import apply_json_patch, apply_merge_patch

    if isinstance(patch, list):
        return apply_json_patch(target, cast("list[dict[str, JsonValue]]", patch))
    return apply_merge_patch(target, patch)
