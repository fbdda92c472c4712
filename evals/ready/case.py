"""Reads the cases: a file holds manifests, logs and the true cause of what is broken, and its healthy twin.

`cases/` has workloads whose pods are Ready and which do not work; they are recorded too. `faults/` has faults of any
kind: most are told by the real controllers and the scheduler (`until` names the events to wait for), and those called
`two_*` are two independent faults in one namespace.

Manifests and logs are templates: `$NAME` stands for a value of the side, `{iso}` and the like for the time of a line in
the form a program writes it, `{count 10 3}` for a number that grows by 3 from 10.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from string import Template
from typing import Literal

import yaml

from interlock.core.formats.json_view import JsonView

Side = Literal["broken", "well"]
SIDES: tuple[Side, ...] = ("broken", "well")
CASES = Path(__file__).with_name("cases")
FAULTS = Path(__file__).with_name("faults")
_SPANS = {"d": "days", "h": "hours", "m": "minutes"}
_TIME = re.compile(r"\{(iso|clf|ms|klog|java|nginx|postgres|redis)(?:-(\d+)([dhm]))?\}")
_COUNT = re.compile(r"\{count (\d+) (\d+)\}")
_FORMS = {
    "iso": "%Y-%m-%dT%H:%M:%SZ",
    "clf": "%d/%b/%Y:%H:%M:%S +0000",
    "klog": "%m%d %H:%M:%S.%f",
    "java": "%Y-%m-%d %H:%M:%S.123",
    "nginx": "%Y/%m/%d %H:%M:%S",
    "postgres": "%Y-%m-%d %H:%M:%S",
    "redis": "%d %b %Y %H:%M:%S.104",
}


@dataclass(frozen=True)
class CaseLogLine:
    """A line as the kubelet keeps it: its own time, and what the program wrote."""

    at: datetime
    text: str

    def __str__(self) -> str:
        return f"{self.at.strftime('%Y-%m-%dT%H:%M:%S.%f')}000Z {self.text}"


@dataclass(frozen=True)
class ReadyCase:
    """One side of a case, in a namespace of its own."""

    name: str
    side: Side
    raw: JsonView

    @property
    def namespace(self) -> str:
        """Its namespace, which tells neither the case nor the side."""
        return f"{self.app}-{'eu' if self.side == 'broken' else 'us'}"

    @property
    def app(self) -> str:
        """The Deployment that is asked about, or whose namespace is."""
        return self.raw.get_text("app")

    @property
    def question(self) -> str:
        """What a user asks; the same on both sides."""
        if self.raw.get_text("ask") == "namespace":
            return f"what is wrong in namespace {self.namespace}?"
        return f"what is wrong with deployment {self.app} in namespace {self.namespace}?"

    @property
    def says(self) -> tuple[str, ...]:
        """What an answer has to name; `a|b` means either."""
        return tuple(self._filled(words) for words in self.raw.get_string_list("says"))

    @property
    def told(self) -> JsonView:
        """What is so on this side only."""
        return self.raw.get_child(self.side)

    @property
    def awaited(self) -> list[str]:
        """Reasons of the events that the real controllers have to write before the case is complete."""
        return list(self.told.get_string_list("until"))

    @property
    def objects(self) -> str:
        """Manifests within the namespace."""
        return self._filled(self.raw.get_text("objects"))

    @property
    def cluster_objects(self) -> str:
        """Manifests outside of namespaces."""
        return self._filled(self.raw.get_text("cluster_objects"))

    def log(self, app: str, now: datetime, addresses: Mapping[str, str]) -> list[CaseLogLine]:
        """What a pod of `app` wrote until `now`; `{ip NAME}` is the address of a Service."""
        lines = [
            line
            for block in self.told.get_child("logs").get_children(app)
            for line in self._block(block, now)
        ]
        known = [CaseLogLine(line.at, _addressed(line.text, addresses)) for line in lines]
        return sorted(known, key=lambda line: line.at)

    def _block(self, block: JsonView, now: datetime) -> Iterator[CaseLogLine]:
        start, end = _minutes(block, "from"), _minutes(block, "to", _minutes(block, "from"))
        step = _minutes(block, "every", 1.0)
        for turn in range(int((start - end) / step) + 1):
            at = now - timedelta(minutes=start - turn * step, seconds=2)
            for place, text in enumerate(self._filled(block.get_text("text")).rstrip("\n").split("\n")):
                yield CaseLogLine(at + timedelta(milliseconds=place), _timed(_counted(text, turn), at))

    def _filled(self, text: str) -> str:
        values = {"namespace": self.namespace, **self.told.get_child("values").raw}
        return Template(text).safe_substitute(values)


def cases(folder: Path = CASES) -> list[ReadyCase]:
    """Every case of a folder, the broken side before the healthy one."""
    files = sorted(folder.glob("*.yaml"))
    return [
        ReadyCase(file.stem, side, JsonView(yaml.safe_load(file.read_text("utf-8"))))
        for file in files
        for side in SIDES
    ]


def _minutes(block: JsonView, key: str, otherwise: float = 0.0) -> float:
    value = block.get_value(key)
    return float(value) if isinstance(value, int | float) else otherwise


def _counted(text: str, turn: int) -> str:
    return _COUNT.sub(lambda match: str(int(match[1]) + turn * int(match[2])), text)


def _timed(text: str, at: datetime) -> str:
    def written(match: re.Match[str]) -> str:
        moment = at - timedelta(**{_SPANS[match[3]]: int(match[2])}) if match[2] else at
        if match[1] == "ms":
            return str(int(moment.timestamp() * 1000))
        return moment.astimezone(UTC).strftime(_FORMS[match[1]])

    return _TIME.sub(written, text)


def _addressed(text: str, addresses: Mapping[str, str]) -> str:
    return re.sub(r"\{ip ([a-z0-9-]+)\}", lambda match: addresses[match[1]], text)
