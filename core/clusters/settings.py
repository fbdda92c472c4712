"""Settings that list the clusters and the identity used to access each one."""

from __future__ import annotations

from pydantic import BaseModel, ConfigDict, Field


class ClusterSettings(BaseModel):
    """Settings of one cluster, which is a kubeconfig context, a plain URL (a replay or a proxy), or
    `in_cluster`.

    With `impersonate`, every read is made as the requesting user; `users` maps canonical ids to cluster
    users. `namespaces` are queried one by one if the credential may neither read across all namespaces nor
    list their names. `aliases` are other values of an alert's cluster label that mean this cluster; `*`
    matches any text.
    """

    model_config = ConfigDict(extra="forbid")

    context: str = ""
    kubeconfig: str = ""
    url: str = ""
    in_cluster: bool = False
    impersonate: bool = False
    users: dict[str, str] = Field(default_factory=dict)
    namespaces: list[str] = Field(default_factory=list)
    aliases: list[str] = Field(default_factory=list)


class ClustersSettings(BaseModel):
    """Settings of all clusters.

    `named` holds them by the name that people use, and `default` is used when no cluster is specified.

    `exec_plugins` lists the credential programs that a kubeconfig may start, by name or full path, written as
    in the kubeconfig.

    With `cache`, `interlock serve` watches the usual resources and answers lists from memory.
    """

    model_config = ConfigDict(extra="forbid")

    default: str = ""
    named: dict[str, ClusterSettings] = Field(default_factory=dict)
    cache: bool = False
    exec_plugins: list[str] = Field(default_factory=list)
    timeout_seconds: float = Field(default=10.0, gt=0, le=300)
