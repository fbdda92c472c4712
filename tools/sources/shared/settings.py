"""Defines the settings that trace stores, databases and queues have in common."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable
from typing import Annotated, Literal

from pydantic import BeforeValidator, Field, StringConstraints

from interlock.core.strict_model import StrictModel

EntryName = Annotated[str, StringConstraints(pattern=r"^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$")]
QualifiedName = Annotated[str, StringConstraints(pattern=r"^[a-z0-9-]+/[a-z0-9.-]+$")]
"""The name of a Kubernetes object, as `NAMESPACE/NAME`."""
GUID_REGEX = r"[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}"
OptionalGuid = Annotated[str, StringConstraints(pattern=f"^({GUID_REGEX})?$")]
TlsMode = Literal["verify", "require", "off"]


def _restore_off(mode: object) -> object:
    """Undo YAML 1.1, which reads an unquoted `off` as false."""
    return "off" if mode is False else mode


ReadersWithoutNamespace = Annotated[
    tuple[str, ...],
    Field(
        description="The groups of `policy.access.namespaces` that also see what this source holds without an "
        "exact namespace, which can be any team's."
    ),
]


class EntrySettings(StrictModel):
    """Says which cluster a source belongs to and who may read it."""

    cluster: str = Field(
        "",
        description="The name of the configured cluster that this source belongs to. If it is empty, the "
        "source is used for every cluster.",
    )
    readers: tuple[str, ...] = Field(
        (),
        description="The groups whose members may read this source. If it is empty, everybody who may ask "
        "questions may.",
    )


class ServerSettings(EntrySettings):
    """The settings of a database or a message broker."""

    services: tuple[QualifiedName, ...] = Field(
        (),
        description="The Kubernetes Services that lead to this server, as `NAMESPACE/NAME`. If it is empty, "
        "they are taken from a host name such as `postgres.data.svc`.",
    )
    tls: Annotated[TlsMode | None, BeforeValidator(_restore_off)] = Field(
        None,
        description="`verify` encrypts and checks the server's certificate, `require` only encrypts, and "
        "`off` does neither. The default is `verify`, or `off` for a server on this machine.",
    )

    def resolve_tls_mode(self, hosts: Iterable[str]) -> TlsMode:
        """Return the configured TLS mode, or the default for these hosts."""
        return self.tls or ("off" if all(map(_is_loopback_host, hosts)) else "verify")

    def resolve_services(self, hosts: Iterable[str]) -> tuple[str, ...]:
        """Return the configured Services, or those that hosts such as `postgres.data.svc` name."""
        host_labels = (host.split(".") for host in hosts)
        return self.services or tuple(
            dict.fromkeys(
                f"{labels[labels.index('svc', 2) - 1]}/{labels[labels.index('svc', 2) - 2]}"
                for labels in host_labels
                if "svc" in labels[2:]
            )
        )


def _is_loopback_host(host: str) -> bool:
    try:
        return ipaddress.ip_address(host.strip("[]")).is_loopback
    except ValueError:
        return host == "localhost"
