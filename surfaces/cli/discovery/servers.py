"""Recognises databases and queues among Services. They need a login, so `init` only prints what to set up."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.core.clusters.objects import KubeObject
from interlock.surfaces.cli.discovery.stores import find_product_port, is_headless


@dataclass(frozen=True)
class _ServerKind:
    name: str
    port: int
    section: str
    grant: str
    user: str = "interlock"


_SERVER_KINDS = (
    _ServerKind("pgbouncer", 6432, "databases", "stats_users = interlock"),
    # On the same server, the role `interlock` may own Interlock's database. The chat must not get that login.
    _ServerKind(
        "postgres",
        5432,
        "databases",
        "CREATE ROLE interlock_monitor LOGIN PASSWORD '...' IN ROLE pg_monitor",
        user="interlock_monitor",
    ),
    _ServerKind(
        "mysql",
        3306,
        "databases",
        "GRANT PROCESS, REPLICATION CLIENT ON *.* TO interlock; GRANT SELECT ON performance_schema.* TO interlock",
    ),
    _ServerKind(
        "redis",
        6379,
        "databases",
        "ACL SETUSER interlock on >PASSWORD -@all +ping +info +client|list +slowlog|get +acl|dryrun +cluster|info +cluster|nodes",
    ),
    _ServerKind(
        "rabbitmq",
        15672,
        "queues",
        "rabbitmqctl set_user_tags interlock monitoring; rabbitmqctl set_permissions interlock '^$' '^$' '^$'",
    ),
    _ServerKind("kafka", 9092, "queues", "Describe on the cluster, the consumer groups and their topics"),
)


def describe_servers(services: Iterable[KubeObject], *, for_chart: bool) -> Iterator[str]:
    """Yield the grant and the settings for each Service on the usual port of a database or queue."""
    described_kinds = set()
    for service in sorted(services, key=is_headless):
        for kind in _SERVER_KINDS:
            port = find_product_port(service, "", [kind.port])
            if not port or (is_headless(service) and (kind, service.namespace) in described_kinds):
                continue
            described_kinds.add((kind, service.namespace))
            host = f"{service.name}.{service.namespace}.svc"
            entries = {service.name[:40].rstrip("-"): _build_entry(kind, host, port, for_chart=for_chart)}
            yield f"{kind.name}: {host}:{port} needs a login and a direct connection"
            yield f"     grant: {kind.grant}"
            yield f"     {kind.section}: {json.dumps(entries if for_chart else {'sources': entries})}"
            break


def _build_entry(kind: _ServerKind, host: str, port: int, *, for_chart: bool) -> dict[str, JsonValue]:
    entry: dict[str, JsonValue] = {"kind": kind.name, "user": kind.user}
    if kind.name == "rabbitmq":
        entry |= {"url": f"http://{host}:{port}", "plain_http": True}
    elif kind.name == "kafka":
        entry["brokers"] = [f"{host}:{port}"]
    else:
        entry |= {"host": host, "port": port}
    if for_chart:
        return entry | {"secret": "team", "secretKey": f"{host}-password"}
    return entry | {"secret_variable": f"{kind.name.upper()}_PASSWORD"}
