"""Long-lived evaluators do not keep packages for ever."""

from interlock.core.redaction import Redactor
from interlock.core.settings import Settings
from interlock.tools.iac.repositories.evaluation_setups import EvaluationSetups
from interlock.tools.iac.repositories.trees import iter_trees
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import KnowledgeBase, KnowledgeOptions
from interlock.tools.sources.upstream.fetcher import MOVING_SECONDS
from interlock.tools.sources.upstream.packages import FileRequest
from tests.fakes.http_service import Reply


def test_an_evaluator_is_replaced_when_its_packages_may_have_moved(machine, server, tmp_path):
    (tmp_path / "code").mkdir()
    (tmp_path / "code" / "main.tf").write_text("locals {}\n")
    server.replies["/main/a.yaml"] = Reply(body=b"kind: A")
    settings = Settings({"upstream": {"prefixes": [server.url]}})
    setups = EvaluationSetups(settings, {}, machine.cache_dir, timer=lambda: machine.now)
    options = KnowledgeOptions(Redactor().clean_text, "test", setups=setups)
    library = KnowledgeBase([KnowledgeSource(tmp_path / "code")], means=options, use_shipped_runbooks=False)
    evaluator = next(iter_trees(library)).evaluator
    evaluator.setup.upstream.fetch_package(FileRequest(f"{server.url}/main/a.yaml"))
    assert next(iter_trees(library)).evaluator is evaluator
    machine.now += MOVING_SECONDS
    assert next(iter_trees(library)).evaluator is not evaluator
