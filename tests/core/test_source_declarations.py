"""The table of sources agrees with the code that it names, and every family finds its vendors in `kinds`."""

from importlib import import_module
from typing import get_args

import pytest

from interlock.agent.access.source_contract.registry import list_source_modules
from interlock.core.errors import BadInput
from interlock.core.settings import import_section_model
from interlock.core.settings.untrusted import HarmlessSelection
from interlock.core.source_declarations import SOURCES
from interlock.tools.sources.databases.backend import Databases
from interlock.tools.sources.databases.settings import DatabaseSettings
from interlock.tools.sources.queues.backend import Queues
from interlock.tools.sources.queues.settings import QueueSettings
from interlock.tools.sources.traces.backend import TRACE_STORE_KINDS
from interlock.tools.sources.traces.settings import TraceStoreSettings
from interlock.tools.summaries import load_tool_summaries


@pytest.mark.parametrize("source", SOURCES, ids=lambda source: source.section)
def test_a_row_names_only_what_exists(source):
    model = import_section_model(source.section)
    tools = load_tool_summaries().keys()
    assert model is getattr(import_module(f"{source.package}.settings"), source.settings_class)
    assert source.section in {module.name for module in list_source_modules()}
    assert source.default_tools.keys() <= model.model_fields.keys()
    assert {*source.live_tools}.union(*source.default_tools.values()) <= tools
    assert not source.help_topic or source.help_topic.tool in tools
    for prefix, example in source.examples.items():
        assert any(tool.startswith(prefix) for tool in tools)
        assert example.startswith(f"{source.section}.")


def test_the_sources_of_the_users_clusters_do_not_answer_for_an_untrusted_project(tmp_path):
    user_sections = {source.section: {"sources": {"main": {}}} for source in SOURCES}
    selection = HarmlessSelection(tmp_path, user_sections, overrides={}, environment={})
    sections = selection.merge_sections({"clusters": {"named": {"other": {"context": "other"}}}})
    assert sections.keys() == {"clusters", "connectors", "mcp_servers", "registries"}


@pytest.mark.parametrize(
    ("kinds", "settings_type"),
    [
        (Databases.kinds, DatabaseSettings),
        (Queues.kinds, QueueSettings),
        (TRACE_STORE_KINDS, TraceStoreSettings),
    ],
)
def test_the_settings_accept_exactly_the_vendors_that_are_found(kinds, settings_type):
    assert sorted(get_args(settings_type.model_fields["kind"].annotation)) == list(kinds.built_in_kinds)
    assert all(map(kinds.load_implementation, kinds.built_in_kinds))
    with pytest.raises(BadInput):
        kinds.load_implementation("other")
