"""Sources with readers: whoever is none finds, reads and hears nothing of their pages."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from interlock.core.errors import BadInput, NotFound
from interlock.core.identity import Principal
from interlock.core.policy import AuthzDecision as Ruling
from interlock.core.policy import AuthzRequest as Ask
from interlock.core.policy import LocalReadPolicy
from interlock.core.redaction import Redactor
from interlock.index.git import Remote
from interlock.tools.knowledge.access import build_source_access_predicate
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import KnowledgeBase, shipped_folder
from tests.fakes.repositories import Repo

ANA = Principal("local:ana", groups=("payments",))
BEN = Principal("local:ben")
POLICY = LocalReadPolicy()


@pytest.fixture
def library(tmp_path: Path) -> KnowledgeBase:
    for name in ("open", "closed"):
        (tmp_path / name).mkdir()
        (tmp_path / name / f"{name}.md").write_text(f"# The {name} limpet\nlimpet words of {name}\n")
    (tmp_path / "closed" / "latin.md").write_bytes(b"# Caf\xe9\n")
    folders = [
        KnowledgeSource(tmp_path / "open"),
        KnowledgeSource(tmp_path / "closed", readers=("payments",)),
    ]
    return KnowledgeBase(folders, clean=Redactor().clean_text, rules="t", use_shipped_runbooks=False)


def test_a_reader_finds_both(library: KnowledgeBase) -> None:
    hits, limits = library.seen_by(POLICY, ANA).find("limpet")
    assert {hit.path for hit in hits} == {"open.md", "closed.md"}
    assert limits == ()


def test_who_is_no_reader_neither_finds_nor_reads_nor_is_told_the_name(library: KnowledgeBase) -> None:
    seen = library.seen_by(POLICY, BEN)
    hits, limits = seen.find("limpet")
    assert [hit.path for hit in hits] == ["open.md"]
    assert limits == (
        "1 source was not searched: you may not read them all; an operator can add your group to `readers` under `knowledge`",
    )
    assert seen.notes == ()
    assert [folder.path.name for folder in seen.folders] == ["open"]
    with pytest.raises(NotFound) as caught:
        seen.page("closed.md")
    assert "closed.md'" not in (caught.value.hint or "")
    assert "closed" not in repr(seen.code.read_current_snapshot().codebase.roots)


def test_a_view_does_not_leak_into_the_next_ones(library: KnowledgeBase) -> None:
    assert len(library.seen_by(POLICY, BEN).find("limpet")[0]) == 1
    assert len(library.seen_by(POLICY, ANA).find("limpet")[0]) == 2
    assert library.seen_by(POLICY, BEN).code is library.seen_by(POLICY, BEN).code


def test_what_a_channel_does_not_search_is_not_called_hidden(library: KnowledgeBase) -> None:
    hits, limits = library.limited_to(["*/open"]).seen_by(POLICY, BEN).find("limpet")
    assert ([hit.path for hit in hits], limits) == (["open.md"], ())
    assert library.seen_by(POLICY, BEN).find("limpet")[1] != ()


@pytest.mark.sandbox
def test_what_was_cited_from_a_source_stays_closed_when_its_commit_or_the_settings_change(
    tmp_path: Path,
) -> None:
    repos = []
    for name in ("open", "closed"):
        repos.append(repo := Repo(tmp_path / name))
        repo.path.mkdir()
        repo.git("init", "-q", "-b", "main")
        repo.commit(name, docs__page=f"# {name}\n")
    sources = [
        KnowledgeSource(Path("x"), git=Remote(repo.path.as_uri()), inside="docs", readers=readers)
        for repo, readers in zip(repos, [(), ("payments",)], strict=True)
    ]
    library = KnowledgeBase(sources, clean=str, rules="t", cache_dir=tmp_path / "cache")
    before = [str(folder.path) for folder in library.folders]
    for repo in repos:
        repo.commit("newer", docs__page="# newer\n")
    library.fetch()
    assert before != [str(folder.path) for folder in library.folders]
    of_ana, of_ben = build_source_access_predicate(POLICY, ANA), build_source_access_predicate(POLICY, BEN)
    was_open, was_closed, gone = ((folder, "page.md") for folder in (*before, str(tmp_path / "gone")))
    assert library.may_see_cited(of_ana, [was_open, was_closed])
    assert not library.may_see_cited(of_ana, [gone])
    assert library.may_see_cited(of_ben, [was_open, (str(shipped_folder()), "pod-killed.md")])
    assert not library.may_see_cited(of_ben, [was_closed])
    assert not library.may_see_cited(of_ben, [gone])


def test_the_policy_can_refuse_a_source_and_a_broken_policy_refuses_all(
    library: KnowledgeBase, tmp_path: Path
) -> None:
    class NotClosed:
        def rule(self, principal: Principal, ask: Ask) -> Ruling:
            assert (ask.kind, ask.act) == ("Source", "read")
            return Ruling(allowed=not ask.resource.endswith("closed"), rule="r")

    class Broken:
        def rule(self, principal: Principal, ask: Ask) -> Ruling:
            raise RuntimeError("no")

    assert len(library.seen_by(NotClosed(), ANA).find("limpet")[0]) == 1
    assert library.seen_by(Broken(), ANA).find("limpet")[0] == []


def test_sources_that_share_pages_and_differ_in_readers_are_refused(tmp_path: Path) -> None:
    outer, inner = KnowledgeSource(tmp_path), KnowledgeSource(tmp_path / "closed", readers=("payments",))
    with pytest.raises(BadInput, match="hold the same pages and have different readers"):
        KnowledgeBase([outer, inner], clean=str, rules="t")
    with pytest.raises(BadInput, match="different readers"):
        KnowledgeBase([outer, KnowledgeSource(tmp_path, readers=("x",))], clean=str, rules="t")
    with pytest.raises(BadInput, match="different readers"):  # its code would still be read
        KnowledgeBase(
            [KnowledgeSource(tmp_path, exclude=("*.md", "closed/?", "closed/*.md")), inner],
            clean=str,
            rules="t",
        )
    KnowledgeBase([KnowledgeSource(tmp_path, exclude=("closed/",)), inner], clean=str, rules="t")


def test_neither_a_link_nor_a_second_clone_shows_the_pages_of_other_readers(tmp_path: Path) -> None:
    (tmp_path / "docs" / "closed").mkdir(parents=True)
    (tmp_path / "link").symlink_to(tmp_path / "docs" / "closed")
    linked = KnowledgeSource(tmp_path / "link", readers=("payments",))
    with pytest.raises(BadInput, match="different readers"):
        KnowledgeBase([KnowledgeSource(tmp_path / "docs"), linked], clean=str, rules="t")
    whole = KnowledgeSource(Path("x"), git=Remote("https://git.example.com/docs"))
    part = KnowledgeSource(Path("x"), git=Remote("https://git.example.com/docs.git", "v1"), inside="closed")
    with pytest.raises(BadInput, match="different readers"):
        KnowledgeBase([whole, replace(part, readers=("payments",))], clean=str, rules="t")
    KnowledgeBase([whole, part], clean=str, rules="t")


def test_narrowing_a_view_keeps_the_question_from_the_hosted_model(library: KnowledgeBase) -> None:
    class NoHostedModels(LocalReadPolicy):
        def rule(self, principal: Principal, request: Ask) -> Ruling:
            decision = super().rule(principal, request)
            return replace(decision, allowed=False) if request.act == "send" else decision

    library.means = replace(library.means, provider="openai")
    _, limits = library.seen_by(NoHostedModels(), BEN).limited_to(["*/open"]).find("limpet")
    assert "searched by words alone: the policy keeps this question from openai" in limits
