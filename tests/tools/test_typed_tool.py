"""A tool's model is parsed from redacted JSON, once for all readers."""

from datetime import UTC, datetime

import pytest

from interlock.agent.investigation.calls import CompletedCall
from interlock.core.clusters.objects import ObjectRef
from interlock.core.errors import NotServed
from interlock.core.evidence.model import Evidence, EvidenceId
from interlock.core.redaction import Redactor
from interlock.tools.analysis.compare.model import ComparisonReport, Observation
from interlock.tools.analysis.compare.tool import TOOL
from interlock.tools.tool import ToolCall

SECRET = "oyster-limpet-mussel"


def build_redacted_data(secret):
    workload = ObjectRef("Deployment", "shop", SECRET)
    observation = Observation(section="replicas", workload=workload, text=f"logs in with {SECRET}")
    report = ComparisonReport(observations=[observation])
    return Redactor(own_secrets=[secret]).clean_value(report.model_dump(mode="json"))[0]


def test_redacted_values_fit_the_model():
    text = TOOL.render_text(build_redacted_data(SECRET))
    assert "logs in with <" in text
    assert SECRET not in text


def test_a_secret_that_is_a_word_of_the_model_fails_the_call_with_advice():
    with pytest.raises(NotServed, match="cannot be read after redaction"):
        TOOL.render_text(build_redacted_data("replicas"))


def test_readers_share_one_parsed_model():
    data = build_redacted_data(SECRET)
    evidence = Evidence(EvidenceId("a"), "compare", {}, "report", "", "", datetime.now(UTC), "ana", data=data)
    call = CompletedCall(ToolCall("compare", {}), evidence=evidence)
    assert call.parse_data(ComparisonReport) is evidence.parse_data(ComparisonReport)


def test_a_failed_comparison_does_not_say_that_nothing_differs():
    call = CompletedCall(ToolCall("compare", {}), error="refused")
    assert call.parse_data(ComparisonReport).verdict == "too_little"
