"""Has a model advise on a reviewed change in Git.

Threat: the advice becomes a comment, whose readers may see nothing but the repository.
Mechanism: the model gets the review, and two tools that are fixed to this change.

It is asked again only if the base commit, the diff, the review, the author's words or the model differ. A plan file
gets no advice, but a plan that the review of a change uses is part of that review.
"""

from __future__ import annotations

import json
from contextlib import suppress
from hashlib import sha256
from pathlib import Path
from typing import TYPE_CHECKING

from pydantic import ValidationError

from interlock import __version__
from interlock.agent.access.source_contract.registry import list_all_origins
from interlock.agent.changes.advice.changed_files import (
    describe_omitted_files,
    read_whole_files,
    shorten_preview,
)
from interlock.agent.changes.advice.forks import may_build_fork
from interlock.agent.changes.advice.model import Advice
from interlock.core.errors import InterlockError
from interlock.core.evidence.model import Evidence
from interlock.core.formats.text_file import read_text_file
from interlock.core.text.wording import format_count
from interlock.index.git.base_files import ReviewBase, open_base_files
from interlock.tools.iac.drafts.review.report import ChangeReview
from interlock.tools.iac.repositories.iac_read import FileText, ReadReport

if TYPE_CHECKING:
    from interlock.agent.changes.advice.proposals import AdviceServices
    from interlock.agent.changes.advice.session import AdviceSession, ToolScope

_QUESTION = (
    "What will this change of {repository} break? Your tools read only this change, without history or a running "
    "system. A path starts with its view, as the list of files shows: base/ is the tree before, and head/ after. "
    "rendered/ has the differences that the effects only count."
)
_CODE_TOOLS = ("iac_read", "iac_grep")


def advise_on_review(runtime: AdviceServices, evidence: Evidence, cache_folder: Path) -> Advice:
    """Return the advice on the result of `iac_review`. Only finished advice is cached."""
    review = evidence.parse_data(ChangeReview)
    if reason := _find_reason_not_to_ask(runtime, evidence, review):
        return Advice(state="not_asked", reason=reason)
    cache_file = cache_folder / f"{_compute_cache_key(runtime, review)}.json"
    with suppress(OSError, InterlockError, ValidationError):
        if cache_file.is_file() and not _is_tracked(cache_file.resolve()):
            return Advice.model_validate_json(read_text_file(cache_file))
    advice = _ask_about_review(runtime, evidence, review)
    if advice.state == "finished" and not cache_file.is_symlink():
        with suppress(OSError):
            cache_folder.mkdir(mode=0o700, parents=True, exist_ok=True)
            cache_file.write_text(advice.model_dump_json(exclude={"usage"}), encoding="utf-8")
    return advice


def _is_tracked(path: Path) -> bool:
    """GitLab keeps a cache inside the checkout, where a change could supply its own advice."""
    with open_base_files(path.parent, ReviewBase(("HEAD",))) as files:
        return files.is_in_clone(path) and files.is_tracked(path)


def _find_reason_not_to_ask(runtime: AdviceServices, evidence: Evidence, review: ChangeReview) -> str:
    is_foreign_pull_request = evidence.args.get("pull_request") and review.is_fork is not False
    if is_foreign_pull_request or may_build_fork(runtime.environment):
        return "the change may come from a fork, which gets the rules alone"
    if not runtime.has_language_model:
        return "it needs a language model; set agent.model, or give --model"
    return "" if review.preview.files else "no readable file changes"


def _ask_about_review(runtime: AdviceServices, evidence: Evidence, review: ChangeReview) -> Advice:
    from interlock.agent.changes.advice.session import AdviceSession, ToolScope

    session = AdviceSession(runtime, runtime.principal)
    session.origins.add_evidence_origins(evidence)
    if not review.coverage.is_code_only:  # the findings can hold facts of clusters, metrics and plans
        session.origins.add_origins(list_all_origins(runtime.sources))
    if review.preview.gaps:
        session.unread.append(f"{format_count(len(review.preview.gaps), 'part')} without a preview")
    if review.change:  # only then can the model read what is left out
        review = review.model_copy(update={"preview": shorten_preview(review.preview)})
    findings = "\n".join(review.iter_lines())
    session.add_change(files=review.preview.files, findings=findings, claim=review.author_claim)
    scope = ToolScope(
        _CODE_TOOLS if review.change else (), {"change": review.change, "repository": review.repository}
    )
    question = _QUESTION.format(repository=review.repository)
    if review.change:
        texts = _read_edited_files(session, scope, review)
        session.add_whole_files(texts)
        question = f"{question} {describe_omitted_files(review.preview.files, len(texts))}".rstrip()
        listing = session.tool_runner.call_tool("iac_grep", scope.fixed_arguments)
        session.add_evidence(listing)
        if not review.preview.gaps:  # otherwise the listing mostly repeats them
            session.unread += [gap.text for gap in listing.gaps]
    advice = session.ask_model(question, scope)
    session.audit_advice(advice, repository=review.repository, base=review.base, head=review.head)
    return advice


def _read_edited_files(session: AdviceSession, scope: ToolScope, review: ChangeReview) -> dict[str, str]:
    """Use the model's own tool, so that the same policy, redaction and audit apply."""

    def read_page(path: str) -> FileText:
        evidence = session.tool_runner.call_tool("iac_read", {"paths": [path], **scope.fixed_arguments})
        return evidence.parse_data(ReadReport).files[0]

    return read_whole_files(review.preview.files, read_page)


def _compute_cache_key(runtime: AdviceServices, review: ChangeReview) -> str:
    """Leave out the head commit, which some CI systems make anew for each run. The base and the diff define its files."""
    content = review.model_dump(mode="json", include={"base", "preview", "checks", "author_claim"})
    file_filters = [(source.include, source.exclude) for source in runtime.knowledge.configured_sources]
    inputs = [__version__, runtime.limits.model, file_filters, content]
    return sha256(json.dumps(inputs, sort_keys=True).encode()).hexdigest()
