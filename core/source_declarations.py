"""Declares each optional kind of source once. The settings, the agent and the surfaces derive their lists from it.

A row names code by strings, so that reading the table imports no source.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field


@dataclass(frozen=True)
class HelpTopic:
    """A source in the answer to `help`: the tool that reads it, and its name for people."""

    tool: str
    title: str


@dataclass(frozen=True, kw_only=True)
class SourceDeclaration:
    """One kind of source. `section` names its settings, and its module in `agent/setup/sources`."""

    section: str
    settings_class: str
    """The model of the section, in `settings.py` of the package."""
    folder: str = ""
    """The package in `tools/sources`, if it is not named like the section."""
    is_service: bool = True
    """Whether its settings list its secrets, so that its code loads only when a tool asks for its backend."""
    describes_clusters: bool = True
    """Whether its data belongs to the user's clusters, and so must not answer for an untrusted project's."""
    has_chart_passwords: bool = False
    """Whether the Helm chart mounts a key `NAME-password` for each entry."""
    live_tools: tuple[str, ...] = ()
    """The tools that read a running system. Without any, the model is not offered `diagnose`."""
    default_tools: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """The tools that join the default toolset of MCP, by the key of the section that brings them."""
    examples: Mapping[str, str] = field(default_factory=dict)
    """The arguments of `interlock config add` that give a tool something to read, by the start of its name."""
    help_topic: HelpTopic | None = None

    @property
    def package(self) -> str:
        return f"interlock.tools.sources.{self.folder or self.section}"


_DATABRICKS = "platforms.sources.databricks kind=databricks url=https://example.cloud.databricks.com secret_variable=DATABRICKS_TOKEN"
_PROMETHEUS = "metrics.sources.prometheus url=https://prometheus.example.com"

SOURCES = (
    SourceDeclaration(section="logs", settings_class="LogsSettings", live_tools=("log_search",)),
    SourceDeclaration(
        section="metrics",
        settings_class="MetricsSettings",
        live_tools=("metrics_query", "monitors_list"),
        default_tools={"alertmanagers": ("alerts_list",), "sources": ("metrics_measure", "metrics_query")},
        examples={
            "alerts_": "metrics.alertmanagers.main url=https://alertmanager.example.com",
            "metrics_": _PROMETHEUS,
            "monitors_": _PROMETHEUS,
        },
    ),
    SourceDeclaration(
        section="grafana",
        settings_class="GrafanaSettings",
        default_tools={"sources": ("grafana_dashboard",)},
        examples={
            "grafana_": "grafana.sources.main url=https://grafana.example.com secret_variable=GRAFANA_TOKEN"
        },
    ),
    SourceDeclaration(
        section="platforms",
        settings_class="PlatformsSettings",
        live_tools=("platform_runs",),
        examples={
            "platform_clusters": _DATABRICKS,
            "platform_cost": "platforms.sources.opencost kind=opencost url=https://opencost.example.com",
            "platform_endpoints": "platforms.sources.sagemaker kind=sagemaker region=eu-west-1",
            "platform_runs": "platforms.sources.airflow kind=airflow url=https://airflow.example.com",
            "platform_tables": _DATABRICKS,
            "platform_versions": "platforms.sources.mlflow kind=mlflow url=https://mlflow.example.com",
        },
    ),
    SourceDeclaration(
        section="traces",
        settings_class="TracesSettings",
        has_chart_passwords=True,
        live_tools=("trace_digest",),
        default_tools={"sources": ("trace_digest",)},
        examples={"trace_": "traces.sources.jaeger kind=jaeger url=https://jaeger.example.com"},
        help_topic=HelpTopic("trace_digest", "traces"),
    ),
    SourceDeclaration(
        section="databases",
        settings_class="DatabasesSettings",
        has_chart_passwords=True,
        live_tools=("database_status",),
        default_tools={"sources": ("database_status",)},
        examples={
            "database_": "databases.sources.main kind=postgres host=db.example.com user=interlock secret_variable=DB_PASSWORD"
        },
        help_topic=HelpTopic("database_status", "databases"),
    ),
    SourceDeclaration(
        section="queues",
        settings_class="QueuesSettings",
        has_chart_passwords=True,
        live_tools=("queue_status",),
        default_tools={"sources": ("queue_status",)},
        examples={
            "queue_": "queues.sources.main kind=rabbitmq url=https://rabbitmq.example.com user=interlock secret_variable=BROKER_PASSWORD"
        },
        help_topic=HelpTopic("queue_status", "queues"),
    ),
    SourceDeclaration(
        section="registries",
        settings_class="RegistriesSettings",
        describes_clusters=False,
        has_chart_passwords=True,
        default_tools={"sources": ("image_status",)},
        examples={"image_": "registries.sources.main url=https://registry.example.com"},
        help_topic=HelpTopic("image_status", "image registries"),
    ),
    SourceDeclaration(
        section="cloud",
        settings_class="CloudsSettings",
        has_chart_passwords=True,
        live_tools=("cloud_resources",),
        default_tools={"sources": ("cloud_resources",)},
        examples={"cloud_": "cloud.sources.aws kind=aws region=eu-west-1"},
    ),
    SourceDeclaration(
        section="connectors", settings_class="ConnectorsSettings", is_service=False, describes_clusters=False
    ),
    SourceDeclaration(
        section="mcp_servers",
        settings_class="McpServersSettings",
        folder="mcp",
        is_service=False,
        describes_clusters=False,
    ),
)
