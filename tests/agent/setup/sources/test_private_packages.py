"""Changed code gets a private package only if its repository already uses that package."""

from __future__ import annotations

import pytest

from tests.fakes.package_server import PackageServer, pack_chart
from tests.support.git_files import commit_files
from tests.support.rendering import programs  # noqa: F401
from tests.support.scripted_product import ANA

pytestmark = pytest.mark.sandbox
CONFIG_MAP = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {word: %s}\n"
APPLICATION = """apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: shop, namespace: argocd}
spec:
  destination: {namespace: shop, server: "https://kubernetes.default.svc"}
  source:
    repoURL: https://charts.test/acme
    chart: %s
    targetRevision: %s
"""


@pytest.fixture
def server():
    with PackageServer() as package_server:
        for name, version, word in (
            ("web", "1.0.0", "old"),
            ("web", "2.0.0", "tulip"),
            ("bank", "2.0.0", "tulip"),
        ):
            archive = pack_chart(name, version, {"templates/settings.yaml": CONFIG_MAP % word})
            package_server.publish_chart("/charts.test/acme", name, version, archive)
        yield package_server


@pytest.fixture
def open_runner(open_product, server, tmp_path):
    commit_files(tmp_path / "infra", {"apps/shop.yaml": APPLICATION % ("web", "1.0.0")})

    def open_with_prefix(**prefix):
        product = open_product(
            knowledge={"folders": [str(tmp_path / "infra")], "use_shipped_runbooks": False},
            upstream={"prefixes": [{"url": "charts.test", **prefix}], "mirror": server.url},
        )
        return product.runtime.calls(ANA, "")

    return open_with_prefix


def review_change(runner, folder, chart):
    commit_files(folder / "infra", {"apps/shop.yaml": APPLICATION % (chart, "2.0.0")})
    return runner.call_tool("iac_review", {"revisions": "HEAD", "code_only": True}).text


def draft_change(runner, _folder, chart):
    edit = {
        "path": "infra/apps/shop.yaml",
        "old": "chart: web\n    targetRevision: 1.0.0",
        "new": f"chart: {chart}\n    targetRevision: 2.0.0",
    }
    return runner.call_tool("iac_draft", {"title": "Change the chart", "edits": [edit]}).text


@pytest.mark.parametrize("preview_change", [review_change, draft_change])
@pytest.mark.parametrize(
    ("prefix", "chart", "is_shown"),
    [
        ({"secret_variable": "TOKEN"}, "web", True),
        ({"secret_variable": "TOKEN"}, "bank", False),
        ({"private": True}, "bank", False),
        ({"secret_variable": "TOKEN", "private": False}, "bank", True),
    ],
)
def test_a_change_shows_a_private_chart_only_if_the_repository_uses_it(
    open_runner, server, tmp_path, preview_change, prefix, chart, is_shown
):
    text = preview_change(open_runner(**prefix), tmp_path, chart)
    assert ("tulip" in text) is is_shown
    assert ("it is a private package" in text) is not is_shown
    assert any(f"{chart}-2.0.0" in request.path for request in server.requests) is is_shown


def test_an_unused_private_chart_is_like_no_such_chart_although_it_is_cached(open_runner, tmp_path):
    assert "tulip" in draft_change(open_runner(), tmp_path, "bank")
    runner = open_runner(secret_variable="TOKEN")
    texts = [draft_change(runner, tmp_path, chart).replace(chart, "NAME") for chart in ("bank", "bunk")]
    assert texts[0].splitlines()[1:] == texts[1].splitlines()[1:]
