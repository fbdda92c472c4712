"""Names the command that connects the system of a tool that has nothing to read."""

from __future__ import annotations

from collections.abc import Collection

_DATABRICKS = "platforms.sources.databricks kind=databricks url=https://example.cloud.databricks.com secret_variable=DATABRICKS_TOKEN"
_PROMETHEUS = "metrics.sources.prometheus url=https://prometheus.example.com"
EXAMPLES_BY_TOOL_PREFIX = {
    "alerts_": "metrics.alertmanagers.main url=https://alertmanager.example.com",
    "cloud_": "cloud.sources.aws kind=aws region=eu-west-1",
    "database_": "databases.sources.main kind=postgres host=db.example.com user=interlock secret_variable=DB_PASSWORD",
    "grafana_": "grafana.sources.main url=https://grafana.example.com secret_variable=GRAFANA_TOKEN",
    "image_": "registries.sources.main url=https://registry.example.com",
    "metrics_": _PROMETHEUS,
    "monitors_": _PROMETHEUS,
    "platform_clusters": _DATABRICKS,
    "platform_cost": "platforms.sources.opencost kind=opencost url=https://opencost.example.com",
    "platform_endpoints": "platforms.sources.sagemaker kind=sagemaker region=eu-west-1",
    "platform_runs": "platforms.sources.airflow kind=airflow url=https://airflow.example.com",
    "platform_tables": _DATABRICKS,
    "platform_versions": "platforms.sources.mlflow kind=mlflow url=https://mlflow.example.com",
    "queue_": "queues.sources.main kind=rabbitmq url=https://rabbitmq.example.com user=interlock secret_variable=BROKER_PASSWORD",
    "trace_": "traces.sources.jaeger kind=jaeger url=https://jaeger.example.com",
}
"""The arguments of `interlock config add`."""
_DISCOVERED_SYSTEMS = frozenset({"kubernetes", "knowledge", "logs", "metrics", "traces"})


def describe_setup(tool_name: str, systems: Collection[str], *, has_settings_file: bool) -> str:
    """Return the advice, or '' if no command helps. `interlock init` would replace an existing settings file."""
    examples = [
        example for prefix, example in EXAMPLES_BY_TOOL_PREFIX.items() if tool_name.startswith(prefix)
    ]
    is_discovered = not _DISCOVERED_SYSTEMS.isdisjoint(systems)
    if "terraform" in systems:
        command = "`interlock init --terraform`"
    elif examples and (has_settings_file or not is_discovered):
        command = f"`interlock config add {examples[0]}` with their own values"
    elif is_discovered:
        command = "`interlock init`"
    else:
        return ""
    return f"to set it up, the user runs {command} and restarts this server"
