"""Says where the cause of a problem came from: a pull request, a commit, a signed change, or a model's training run."""

from __future__ import annotations

from interlock.agent.investigation.calls import Fact
from interlock.agent.investigation.diagnosis import CitedProblem, Diagnosis
from interlock.agent.investigation.reader import Reader
from interlock.agent.report.reply import Statement
from interlock.tools.analysis.changes.timeline import MODEL_KIND
from interlock.tools.analysis.diagnose.sentences import describe_change_provenance
from interlock.tools.sources.platforms.shapes import AliasSeen, Version


def describe_cause_origin(cited: CitedProblem, diagnosis: Diagnosis, reader: Reader) -> Statement | None:
    """Return None if the origin is unknown."""
    cause = cited.problem.cause
    if cause is None or cause.certainty == "coincident":
        return None
    if cause.subject.kind == MODEL_KIND:
        return _describe_training_run(cause.subject.name, reader)
    lines = (*(cause.origin.lines if cause.origin else ()), *([cause.signed.line] if cause.signed else ()))
    text = describe_change_provenance(cause.origin, cause.signed, reader.now)
    return Statement(text, tuple(Fact(line, (diagnosis.display_id,)) for line in lines)) if text else None


def _describe_training_run(model_name: str, reader: Reader) -> Statement | None:
    """Name the run of the one version that an alias moved to."""
    call = reader.calls.call_tool("platform_versions", name=model_name)
    aliases = (AliasSeen.model_validate(node.raw) for node in call.data.get_children("aliases"))
    moved_numbers = {alias.version for alias in aliases if alias.before and alias.name == model_name}
    versions = (Version.model_validate(node.raw) for node in call.data.get_children("versions"))
    moved_versions = [
        version
        for version in versions
        if version.name == model_name and version.version in moved_numbers and version.aliases and version.run
    ]
    if len(moved_versions) != 1:
        return None
    version = moved_versions[0]
    return Statement(
        f"Version {version.version} is from run {version.run}.", (call.build_fact(version.summary_line),)
    )
