"""The record of integrations is complete, and the manual, the image and the doctor follow from it."""

from __future__ import annotations

import json
import re
import runpy
import tomllib
from collections.abc import Mapping
from fnmatch import filter as filter_names
from functools import cache
from typing import get_args, get_origin

import pytest
import yaml
from packaging.requirements import Requirement
from pydantic import BaseModel

from evals.entries import ENTRIES
from interlock.agent.access.source_contract.registry import list_source_types
from interlock.agent.llm.access import PROVIDERS
from interlock.agent.setup.doctor.docgen import render_integrations_page
from interlock.agent.setup.doctor.integrations import (
    check_integrations,
    list_image_extras,
    list_used_integrations,
    load_integrations,
)
from interlock.agent.setup.doctor.setting_uses import SettingUse, has_matching_use
from interlock.agent.setup.doctor.upgrade_notes import load_releases
from interlock.core.extensions.extras import EXTRA_BY_MODULE
from interlock.core.formats.mappings import merge_mappings
from interlock.core.settings import SECTIONS, Settings, import_section_model
from interlock.tools.sources.cloud.settings import KINDS as CLOUD_KINDS
from interlock.tools.sources.connectors.settings import CONNECTOR_KINDS
from interlock.tools.sources.logs.settings import LOG_STORE_KINDS
from interlock.tools.sources.platforms.settings import KINDS as PLATFORM_KINDS
from tests.fakes.certificates import Authority
from tests.repository.manual.pages import ROOT, read_pages
from tests.support.chart import TEAM, render_release

INTEGRATIONS = load_integrations()
EXTRAS = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["optional-dependencies"]
OWN_SOURCES = {"changes", "conversation", "incidents", "notes", "sql", "team"}
PROGRAM_BY_DEBIAN_PACKAGE = {"git": "git", "openssh-client": "ssh", "systemd": "journalctl"}
KIND_TABLES = {
    "cloud": CLOUD_KINDS,
    "connectors": CONNECTOR_KINDS,
    "logs": LOG_STORE_KINDS,
    "platforms": PLATFORM_KINDS,
}
CHOICE_SETTINGS = (
    "approvals.forges.NAME.kind",
    "databases.sources.NAME.kind",
    "knowledge.embedder.provider",
    "queues.sources.NAME.kind",
    "terraform.workspaces.NAME.backend.type",
    "traces.sources.NAME.kind",
)


def iter_setting_types(path, annotation):
    if get_origin(annotation) in (dict, Mapping):
        yield from iter_setting_types(f"{path}.NAME", get_args(annotation)[1])
    elif isinstance(annotation, type) and issubclass(annotation, BaseModel):
        annotation.model_rebuild()
        for name, field in annotation.model_fields.items():
            yield from iter_setting_types(f"{path}.{name}", field.annotation)
    else:
        for argument in get_args(annotation):
            yield from iter_setting_types(path, argument)
    yield path, annotation


@cache
def map_setting_types():
    return dict(pair for name in SECTIONS for pair in iter_setting_types(name, import_section_model(name)))


def find_records(path, text):
    return [record for record in INTEGRATIONS if has_matching_use([SettingUse(path, text)], record.settings)]


@cache
def list_needs_that_the_image_lacks(integration):
    versions = dict(
        re.findall(r"^([\w-]+)==(\S+)", (ROOT / "requirements-image.lock").read_text(), re.MULTILINE)
    )
    requirements = [Requirement(text) for extra in integration.extras for text in EXTRAS[extra]]
    system_stage = (ROOT / "Containerfile").read_text().partition("FROM system")[0]
    debian_packages = system_stage.partition("apt-get install")[2].partition("&&")[0].split()
    renderers = runpy.run_path(str(ROOT / "deploy/image/fetch_renderers.py"))
    programs = renderers["PACKAGES"]["x86_64"].keys() - renderers["ON_REQUEST"]
    programs |= set(map(PROGRAM_BY_DEBIAN_PACKAGE.get, debian_packages))
    missing_packages = [
        str(requirement)
        for requirement in requirements
        if versions.get(requirement.name, "0") not in requirement.specifier
    ]
    return missing_packages + sorted(set(integration.programs) - programs)


def test_every_registered_kind_has_one_record():
    kinds = [
        (f"{name}.sources.NAME.kind", kind)
        for name, table in KIND_TABLES.items()
        for kind in table.built_in_kinds
    ]
    for path in CHOICE_SETTINGS:
        choices = set(get_args(map_setting_types()[path])) - {"local", "none"}
        assert choices
        kinds += [(path, choice) for choice in choices]
    assert [kind for kind in kinds if len(find_records(*kind)) != 1] == []


def test_every_source_and_every_extra_has_a_record():
    sections = {pattern.partition(".")[0] for record in INTEGRATIONS for pattern in record.settings}
    assert {source.name for source in list_source_types()} - sections == OWN_SOURCES
    # No code imports the Databricks SDK. Its extra stays for released install commands.
    assert {extra for record in INTEGRATIONS for extra in record.extras} == EXTRAS.keys() - {"databricks"}


def test_every_model_provider_has_one_record_with_its_extra():
    for name, provider in PROVIDERS.items():
        (record,) = find_records("agent.model", f"{name}:any")
        assert EXTRA_BY_MODULE[provider.module] in record.extras


def test_every_pattern_of_a_record_or_an_upgrade_note_names_a_setting():
    notes = [note for release in load_releases() for note in release.notes]
    paths = [pattern.partition("=")[0] for record in (*INTEGRATIONS, *notes) for pattern in record.settings]
    assert [path for path in paths if not filter_names(map_setting_types(), path)] == []


def test_every_real_run_names_a_test_or_an_eval_that_exists():
    proofs = {record.real.proof for record in INTEGRATIONS if record.real} - set(ENTRIES)
    assert [proof for proof in proofs if not (ROOT / proof).is_file()] == []


def test_the_manual_follows_from_the_record():
    assert (ROOT / "docs/connect/integrations.md").read_text() == render_integrations_page(), (
        "run `make docs`"
    )
    assert [
        path.name for path in ROOT.glob("docs/connect/*.md") if "Tested against" in path.read_text()
    ] == []


def test_the_image_follows_from_the_record():
    assert "rego" not in list_image_extras()
    for record in INTEGRATIONS:
        assert record.in_image == (not list_needs_that_the_image_lacks(record)), record.name


@pytest.mark.system
def test_every_example_of_chart_values_works_with_the_image(tmp_path):
    certificate = json.dumps(Authority(tmp_path).file.read_text())
    used_names = set()
    for page in read_pages():
        values = yaml.safe_load(TEAM)
        for block in page.list_blocks("yaml"):
            if not block.startswith("# values.yaml"):
                continue
            values = merge_mappings(values, yaml.safe_load(block.replace("BASE64", certificate)))
            for settings in load_rendered_settings(values):
                settings.validate_all_sections()
                for record in list_used_integrations(settings):
                    assert list_needs_that_the_image_lacks(record) == [], page.name
                    used_names.add(record.name)
    assert {"Google login", "Entra login", "OpenTofu", "Slack"} <= used_names


def load_rendered_settings(values):
    """Yield the settings of each pod. A reference to a file or a variable stands for a text."""
    for config_map in render_release(yaml.safe_dump(values)).all("ConfigMap"):
        if text := config_map["data"].get("interlock.yaml"):
            document = json.dumps(yaml.safe_load(text))
            document = re.sub(
                r'\{"from_(?:env|file)": "[^"]*"\}', '"made-up-value-of-32-characters-000"', document
            )
            yield Settings(json.loads(document))


def test_the_doctor_names_previews_and_missing_programs(monkeypatch):
    monkeypatch.setenv("PATH", "")
    stores = {
        "host": {"kind": "journald"},
        "main": {"kind": "datadog", "url": "http://127.0.0.1:1", "google": "false"},
    }
    assert [finding.detail for finding in check_integrations(Settings({"logs": {"sources": stores}}))] == [
        "Interlock's own tests have run against: journald",
        "previews, never tested against the real service: Datadog",
        "journald needs the program journalctl",
    ]
    assert not list(check_integrations(Settings({})))
