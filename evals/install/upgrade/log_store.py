"""A busy day of logs in real OpenSearch, with one request that failed 20 hours ago."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path
from urllib.parse import urlsplit

from evals.install.lab import NODE_IP, Lab
from evals.install.upgrade.company_logs import Company
from evals.install.upgrade.log_shipping import INDEX, load_opensearch
from evals.lab.cluster import report
from evals.lab.programs import run
from evals.places import ROOT
from tests.fakes.openai_server import Json
from tests.tools.sources.logs.real_servers import opensearch

_SEED = 1
_PACKAGE = "opensearch=3.5.0"
OLD_REQUEST_ID = Company(_SEED).failed_request.request_id
OLD_REQUEST_ERROR = "Charge failed"


@contextmanager
def open_log_store(lab: Lab, line_count: int) -> Iterator[Json]:
    """Yield the settings with which a pod reads the store."""
    report(f"loading {line_count:,} log lines into OpenSearch")
    with _install_opensearch() as installation, opensearch(installation=installation) as url:
        start = datetime.now(UTC) - timedelta(days=1)
        load_opensearch(url, Company(_SEED).generate_day(line_count), start)
        port = str(urlsplit(url).port)
        lab.kit("expose.sh", port)
        yield {"kind": "opensearch", "url": f"http://{NODE_IP}:{port}", "plain_http": True, "index": INDEX}


@contextmanager
def _install_opensearch() -> Iterator[Path]:
    """OpenSearch refuses to run as root, and another user cannot read root's cache."""
    with tempfile.TemporaryDirectory(prefix="opensearch-") as folder:
        Path(folder).chmod(0o755)
        environment = {**os.environ, "XDG_CACHE_HOME": folder}
        run(["bash", ROOT / "tests/conda-programs.sh", "opensearch", _PACKAGE], environment=environment)
        yield Path(folder, "interlock", "opensearch")
