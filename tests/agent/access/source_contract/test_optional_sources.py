"""A tool call loads only the sources that can matter to it."""

import os
import subprocess
import sys
from dataclasses import replace

import pytest

from evals.places import ROOT
from interlock.agent.access.source_contract.registry import list_source_modules, list_source_types
from interlock.agent.access.source_contract.source import Source
from interlock.core.settings import Settings
from interlock.tools.sources.logs.backend import LogBackend
from interlock.tools.sources.metrics.monitors import MonitorBackend

CALL_A_TOOL = """
import sys
from interlock.surfaces.cli.options import open_cli_runtime
with open_cli_runtime() as runtime:
    runtime.calls(runtime.principal, "")
print(*sys.modules)
"""


def test_a_source_that_is_left_out_has_no_secret_backend_or_tool(open_product):
    runtime = open_product().runtime
    skipped_modules = [
        module for module in list_source_modules() if not module.is_configured(runtime.settings)
    ]
    assert skipped_modules
    for module in skipped_modules:
        source = module(runtime)
        secrets = list(source.list_secrets(runtime.settings, runtime.environment))
        assert (secrets, source.backends, dict(source.tools)) == ([], (), {}), module.name


@pytest.mark.system
def test_a_tool_runner_imports_no_unconfigured_source(tmp_path):
    environment = {"HOME": str(tmp_path), "PYTHONPATH": os.pathsep.join(sys.path)}
    command = [sys.executable, "-c", CALL_A_TOOL]
    process = subprocess.run(
        command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=True
    )
    modules = set(process.stdout.split())
    assert "interlock.agent.setup.sources.knowledge" in modules
    assert modules.isdisjoint(
        {"interlock.agent.setup.sources.cloud", "interlock.approvals.settings", "alembic", "httpx"}
    )


@pytest.fixture
def service_sections(tmp_path):
    """Settings with an entry for each deferred source. Every entry has its own secret."""

    def build_entries(name, **fields):
        secret_file = tmp_path / f"{name}.secret"
        secret_file.write_text(f"secret-of-{name}")
        return {name: {"secret_file": str(secret_file), **fields}}

    url = "http://127.0.0.1:9"  # opening a backend sends nothing
    return {
        "approvals": {"enabled": True, "solo": True},
        "cloud": {"sources": {"aws": {"kind": "aws", "region": "eu-west-1"}}},
        "databases": {"sources": build_entries("cache", kind="redis", host="127.0.0.1", user="reader")},
        "grafana": {"sources": build_entries("grafana", url=url)},
        "logs": {"sources": build_entries("loki", kind="loki", url=url)},
        "metrics": {
            "sources": build_entries("prometheus", url=url),
            "alertmanagers": build_entries("alerts", url=url),
        },
        "platforms": {"sources": build_entries("mlflow", kind="mlflow", url=url)},
        "queues": {"sources": build_entries("broker", kind="rabbitmq", url=url, user="reader")},
        "registries": {"sources": build_entries("registry", url=url, user="reader")},
        "traces": {"sources": build_entries("jaeger", kind="jaeger", url=url)},
    }


def test_the_settings_alone_give_the_same_secrets_as_the_source(service_sections):
    settings = Settings(service_sections)
    environment = {"AZURE_CLIENT_SECRET": "secret-of-azure"}
    for module in list_source_modules():
        source_secrets = list(module.load_source_type().list_secrets(settings, environment))
        assert list(module.list_secrets(settings, environment)) == source_secrets, module.name


@pytest.mark.parametrize("replay", [None, ROOT / "replay/incidents/demo"], ids=["live", "replay"])
def test_a_tool_finds_the_same_backends_as_if_every_source_were_open(open_product, service_sections, replay):
    runtime = open_product(replay=replay, **service_sections).runtime
    eager_runtime = replace(runtime, source_types=list_source_types())
    runner = runtime.calls(runtime.principal, "")
    eager_runner = eager_runtime.calls(runtime.principal, "")
    backend_types = [type(backend) for source in eager_runtime.sources for backend in source.backends]
    for backend_type in [*backend_types, LogBackend, MonitorBackend]:
        backend = runner.get_backend(backend_type)
        assert type(backend) is type(eager_runner.get_backend(backend_type))
        assert runner.get_backend(backend_type) is backend
    for module, source in zip(list_source_modules(), eager_runtime.sources, strict=True):
        if module.is_deferred:
            assert replay or source.backends, f"add {module.name} to the settings of this test"
            assert type(source).build_tools is Source.build_tools
            assert type(source).bind_backends_to_question is Source.bind_backends_to_question
    eager_runtime.close()
