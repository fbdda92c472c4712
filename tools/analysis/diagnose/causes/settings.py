"""Explains a problem by a setting.

If the error itself names a value, that value must be corrected, regardless of unrelated releases.
"""

from __future__ import annotations

from dataclasses import replace

from interlock.core.redaction.names import SecretLikelihood, rate_secret_likelihood
from interlock.core.redaction.secret_values import should_redact_value
from interlock.core.text.linear_regex import compile_linear, contains_whole_name
from interlock.tools.analysis.diagnose.causes.case import Case
from interlock.tools.analysis.diagnose.inputs.dependencies import Setting, iter_workload_settings
from interlock.tools.analysis.diagnose.model import Chain, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import Cause, Remedy, RemedyKind, Symptom
from interlock.tools.analysis.diagnose.triage.briefs import get_finding_brief

_BAD_VALUE_SYMPTOMS = frozenset({Symptom.CRASH, Symptom.LOG_ERROR, Symptom.BAD_INPUT, Symptom.MISCONFIGURED})
_QUOTED_VALUE_PATTERN = compile_linear(r"['\"‘“]([\w.:/-]{2,60})['\"’”]")
_INVALID_VALUE_PATTERN = compile_linear(
    r"\b(?:bad|invalid|unknown|unsupported|illegal|malformed|must be|expected|out of range"
    r"|(?:can ?not|could not|unable to|failed to) (?:parse|convert))\b",
    ignore_case=True,
)
_MAX_VALUE_LENGTH = 60


def explain_by_invalid_setting(case: Case, chain: Chain) -> Chain:
    """Set the cause to the setting whose value or name appears in an error about an invalid value.

    Exactly one setting must match. The chain stays unchanged if its cause already changed that setting or a
    checksum, because that release can be rolled back.
    """
    line = chain.root.facts.get("line", "")
    if case.symptom not in _BAD_VALUE_SYMPTOMS or not _INVALID_VALUE_PATTERN.search(line):
        return chain
    quoted_values = {match[1] for match in _QUOTED_VALUE_PATTERN.finditer(line)}
    matching_settings = [
        candidate_setting
        for candidate_setting in _list_displayable_settings(case)
        if candidate_setting.text in quoted_values or _is_setting_named_in_line(candidate_setting, line)
    ]
    if len({candidate_setting.key for candidate_setting in matching_settings}) != 1:
        return chain
    setting = matching_settings[0]
    rollout = chain.cause.change if chain.cause else None
    if rollout and any(
        field.name == setting.key or field.name.startswith("checksum") for field in rollout.fields
    ):
        return chain  # the value came with the release, which can be rolled back
    brief = get_finding_brief(chain.root)
    is_value_quoted = setting.text in quoted_values and setting.text in brief.problem
    clause = (
        f", which is its setting {setting.key}"
        if is_value_quoted
        else f" over {setting.key} = {setting.text}"
    )
    clause = "" if setting.key in brief.problem else clause
    root = replace(
        chain.root, category="configuration_error", brief=replace(brief, problem=f"{brief.problem}{clause}")
    )
    owner_ref = setting.config_map or case.workload
    step = f"correct {setting.key}, which is {setting.text}"
    return replace(
        chain,
        root=root,
        path=(root, *chain.path[1:]),
        changes=(),
        cause=Cause(certainty="proven", edge="reference", subject=owner_ref),
        statements=(
            Statement(f"{owner_ref} has {setting.key}: {setting.text}", (build_get_object_call(owner_ref),)),
        ),
        remedies=(Remedy(kind=RemedyKind.FIX_CONFIG, target=owner_ref, summary=step),),
    )


def _list_displayable_settings(case: Case) -> list[Setting]:
    """List the settings of the workload that are short, fit on one line and are not secret."""
    return [
        setting
        for setting in iter_workload_settings(case.context, case.workload)
        if setting.key
        and len(setting.text) <= _MAX_VALUE_LENGTH
        and "\n" not in setting.text
        and rate_secret_likelihood(setting.key) is SecretLikelihood.NO
        and not should_redact_value(setting.key, setting.text)
    ]


def _is_setting_named_in_line(setting: Setting, line: str) -> bool:
    """Return whether the line contains the key of the setting.

    Only a key in capitals or with an underscore counts, because any line may contain an ordinary word.
    """
    is_distinctive = setting.key.isupper() or "_" in setting.key
    return is_distinctive and setting.key in line and contains_whole_name(line, setting.key)
