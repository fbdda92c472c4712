"""The place where one world is built."""

from __future__ import annotations

from contextlib import ExitStack
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from pathlib import Path

from tests.fakes.http_service import served
from tests.system.two_worlds.invented_secrets import Secrets

NAMESPACE = "shop"
SOURCE_TOKEN = "made-up-token-7"


@dataclass
class Stage:
    """`local_texts` maps a placeholder to what stands for it in this world only: an address, a folder or an id."""

    secrets: Secrets
    folder: Path
    started_at: datetime
    cleanup: ExitStack
    namespace: str = NAMESPACE
    local_texts: dict[str, str] = field(default_factory=dict)
    commit_ids: list[str] = field(default_factory=list)

    def serve_source(self, name, answer_request):
        """Serve a stand-in, and return its URL."""
        url = self.cleanup.enter_context(served(answer_request))
        self.note_address(name, url)
        return url

    def note_address(self, name, url):
        self.local_texts[f"{name}.address"] = url.partition("://")[2]

    def compute_time(self, minutes_ago):
        return self.started_at - timedelta(minutes=minutes_ago)

    def format_time(self, minutes_ago):
        return f"{self.compute_time(minutes_ago):%Y-%m-%dT%H:%M:%SZ}"

    def write_file(self, relative_path, text):
        path = self.folder / relative_path
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path
