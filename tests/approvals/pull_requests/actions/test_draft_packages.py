"""The signature of a draft covers the upstream packages that its preview used."""

import pytest

from interlock.core.drafts.preview import ChangePreview
from interlock.core.settings import Settings
from interlock.tools.iac.drafts.source_editor import PreviewingEditor
from interlock.tools.iac.repositories.evaluation_setups import EvaluationSetups
from tests.fakes.http_service import Reply
from tests.fakes.package_server import PackageServer, compute_digest
from tests.support.confined_calls import THREAD_CALLER
from tests.support.gate.drafts import CONFIG_MAP, EDITABLE, request_draft
from tests.support.rendering import programs  # noqa: F401

KUSTOMIZATION = "apps/ledger/kustomization.yaml"
BASE = (CONFIG_MAP % "ledger").encode()


@pytest.mark.system
@pytest.mark.parametrize(
    ("later_base", "state"),
    [(BASE, "SUCCEEDED"), (BASE + b"# same objects\n", "STALE")],
    ids=["same", "other"],
)
def test_another_package_digest_makes_the_proposal_stale(world_with, forge, tmp_path, later_base, state):
    world = world_with(editable=EDITABLE)
    with PackageServer() as server:
        server.replies["/base.test/main/base.yaml"] = Reply(body=BASE)
        settings = Settings({"upstream": {"prefixes": ["base.test"], "mirror": server.url}})
        world.editor = PreviewingEditor(
            setups=EvaluationSetups(settings, {}, tmp_path / "cache"), caller=THREAD_CALLER
        )
        text = "resources: [https://base.test/main/base.yaml]\n"
        forge.push({KUSTOMIZATION: text})
        change = request_draft(world, forge, {KUSTOMIZATION: f"{text}commonAnnotations: {{team: shop}}\n"})
        assert [package.digest for package in change.card.preview.packages] == [compute_digest(BASE)]
        server.replies["/base.test/main/base.yaml"] = Reply(body=later_base)
        assert world.carry_out(change).state == state


def test_a_preview_without_packages_keeps_its_digest():
    assert "packages" not in ChangePreview().model_dump(mode="json")


def test_module_sources_alone_let_no_approval_fetch(tmp_path):
    settings = Settings({"terraform": {"module_sources": [{"url": "https://git.test/ops"}]}})
    setups = EvaluationSetups(settings, {}, tmp_path)
    assert setups.open_setup(str).upstream
    assert setups.get_approval_fetcher() is None
