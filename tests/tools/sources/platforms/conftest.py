"""A runtime with platforms."""

from __future__ import annotations

from contextlib import ExitStack

import pytest

from interlock.agent.runtime import open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.fakes.http_service import served
from tests.support.database.migrated import migrated

ENVIRONMENT = {
    "TOKEN": "made-up-token-7",
    "AWS_ACCESS_KEY_ID": "AKIAMADEUP",
    "AWS_SECRET_ACCESS_KEY": "made-up",
}
_FORGE, _AWS = {"repositories": ["acme/gitops"], "secret_variable": "TOKEN"}, {"region": "us-east-1"}
_OWN = {
    "delta": {"tables": {"ml.fraud.features": "gold/features"}},
    "github": _FORGE,
    "gitlab": _FORGE,
    "gitea": _FORGE,
    "azuredevops": _FORGE,
    "sagemaker": _AWS,
    "cloudtrail": _AWS,
    "costexplorer": _AWS,
}


@pytest.fixture
def connect(tmp_path):
    """Opens a runtime with a stand-in, or an address, for each kind. `more` goes into the settings of each."""
    with ExitStack() as stack:

        def opened(stand_ins, cluster_url=None, model=None, **more):
            sources = {
                kind: {
                    "kind": kind,
                    "url": each if isinstance(each, str) else stack.enter_context(served(each)),
                    **_OWN.get(kind, {}),
                    **more,
                }
                for kind, each in stand_ins.items()
            }
            return stack.enter_context(
                open_runtime(
                    Settings(
                        {"platforms": {"sources": sources}, "knowledge": {"use_shipped_runbooks": False}}
                    ),
                    principal=Principal("local:tester", groups=("ml",)),
                    cluster_url=cluster_url,
                    state_dir=migrated(tmp_path / "state"),
                    cache_dir=tmp_path / "cache",
                    environment=ENVIRONMENT,
                    model=model,
                )
            )

        yield opened


def check_platforms(runtime):
    """Return the state of each line that the doctor writes about platforms."""
    (source,) = (source for source in runtime.sources if source.name == "platforms")
    return [finding.state for finding in source.list_health_checks()["platforms"]()]
