"""Opens Interlock on one world, and returns its results without what truly varies between two installations."""

from __future__ import annotations

import json
import os
import re
from contextlib import closing, contextmanager
from dataclasses import dataclass, fields, replace

import pytest
import yaml
from pydantic_core import to_jsonable_python

import interlock
from interlock.core.clock import FixedClock
from interlock.core.errors import InterlockError
from interlock.core.settings import SECTIONS
from tests.support.database.migrated import migrated
from tests.system.two_worlds.stage import NAMESPACE, SOURCE_TOKEN, Stage

UNCOMPARED_FIELDS = ("id", "handle", "taken_at", "provenance")
"""Random ids, the clock, and the record of reads, which no asker sees."""
KEYED_FIELDS = ("inputs_digest",)
"""Like the numbers of markers, these are digests under the installation's key."""
VARYING_PATTERNS = {
    "<time>": re.compile(r"(?:\d{4}-\d\d-\d\d[T ])?(?<![\d:.])\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?![\d:])"),
    "<age>": re.compile(r"\b(?:\d+m)?\d+(?:\.\d+)?(?:s|m| s| seconds?| min| minutes?)\b"),
    "<uid>": re.compile(r"\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b"),
    "<evidence>": re.compile(r"\bev_[0-9a-f]{16}\b"),
    # fleet_diff ends a long value with a digest of its redacted text, which has the numbers of the markers.
    "<digest>": re.compile(r"(?<=… #)[0-9a-f]{8}\b"),
    "  ": re.compile(r" {3,}"),  # the width of a column of times
}
MARKER_NUMBER_PATTERN = re.compile(r"(<(?:secret:[a-z0-9-]+|card:[a-z]+-\d{4}|email|iban))#(\d+)")
HEXADECIMAL_PATTERN = re.compile(r"\b[0-9a-f]{7,40}\b")


@dataclass(frozen=True)
class World:
    stage: Stage
    client: object

    def call_tool(self, tool, arguments):
        """Return all that the asker gets, a result or an error, as JSON text."""
        local_arguments = json.loads(self.insert_local_texts(json.dumps(arguments)))
        try:
            with use_environment(self.stage):
                evidence = self.client.call_tool(tool, **local_arguments)
        except InterlockError as error:
            outcome = {"error": type(error).__name__, "message": error.message, "hint": error.hint}
        else:
            names = [field.name for field in fields(evidence) if field.name not in UNCOMPARED_FIELDS]
            outcome = {name: getattr(evidence, name) for name in names}
            # Parallel reads fail in any order.
            outcome["limits"] = sorted(evidence.limits, key=remove_marker_numbers)
            outcome["gaps"] = sorted(evidence.gaps, key=lambda gap: remove_marker_numbers(gap.text))
        return json.dumps(self.normalize_value(to_jsonable_python(outcome)), indent=1, ensure_ascii=False)

    def stop_clock(self, now):
        """Return this world at a fixed time, so that ages and windows stay the same through a long run."""
        runtime = replace(self.client._runtime, clock=FixedClock(now))
        self.stage.cleanup.enter_context(closing(runtime))
        return World(self.stage, type(self.client)(runtime))

    def insert_local_texts(self, text):
        for placeholder, local_text in self.stage.local_texts.items():
            text = text.replace(placeholder, local_text)
        return text

    def normalize_value(self, value):
        if isinstance(value, dict):
            entries = {key: entry for key, entry in value.items() if key not in KEYED_FIELDS}
            return {self.normalize_text(key): self.normalize_value(entry) for key, entry in entries.items()}
        if isinstance(value, list):
            return [self.normalize_value(entry) for entry in value]
        return self.normalize_text(value) if isinstance(value, str) else value

    def normalize_text(self, text):
        for placeholder, local_text in self.stage.local_texts.items():
            text = text.replace(local_text, placeholder)
        for placeholder, pattern in VARYING_PATTERNS.items():
            text = pattern.sub(placeholder, text)
        return HEXADECIMAL_PATTERN.sub(self.replace_commit_id, text)

    def replace_commit_id(self, match):
        """Replace the id of one of this world's commits. Every other hash is compared."""
        for position, commit_id in enumerate(self.stage.commit_ids):
            if commit_id.startswith(match[0]):
                return f"<commit {position}>"
        return match[0]


def remove_marker_numbers(text):
    return MARKER_NUMBER_PATTERN.sub(r"\1", text)


@contextmanager
def use_environment(stage):
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("INTERLOCK_STATE_DIR", str(stage.folder / "state"))
        patch.setenv("INTERLOCK_CACHE_DIR", str(stage.folder / "cache"))
        patch.setenv("KUBECONFIG", os.devnull)
        patch.setenv("TOKEN", SOURCE_TOKEN)
        yield


def open_world(stage, planters):
    """Each planter fills sources on the stage, and returns their settings."""
    migrated(stage.folder / "state")
    stage.local_texts["world.folder"] = str(stage.folder)
    stage.local_texts[NAMESPACE] = stage.namespace
    # Releases before this section can be tested too.
    settings = {"redaction": {"unredacted_search": {}}} if "redaction" in SECTIONS else {}
    for plant_sources in planters:
        settings |= plant_sources(stage)
    settings_file = stage.write_file("interlock.yaml", yaml.safe_dump(settings))
    with use_environment(stage):
        client = stage.cleanup.enter_context(interlock.connect(settings_file))
    return World(stage, client)
