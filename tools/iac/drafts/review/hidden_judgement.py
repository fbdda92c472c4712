"""Gives a review with hidden values the outcome of the review with the real ones.

Guarantee: all that decides the verdict and `--fail-on` follows the real values. The wording comes from the review
with the hidden values; what only the real ones show is named by its rule and its resource.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Sequence

from interlock.core.assessment.model import ChangeFinding, sort_findings
from interlock.core.assessment.terraform import build_resource_finding, mask_instance_keys
from interlock.core.drafts.preview import Difference, TerraformCheck, UnitEffect
from interlock.tools.iac.drafts.preview.hidden_fields import CHANGED_VALUE, HIDDEN_VALUE
from interlock.tools.iac.drafts.preview.units import get_top_key
from interlock.tools.iac.drafts.review.report import ChangeReview

_HIDDEN_TEXT = "the details are left out, because they may quote a sensitive value"


def adopt_judgement(shown: ChangeReview, real: ChangeReview) -> ChangeReview:
    findings = _match_entries(shown.checks.findings, real.checks.findings, _identify_finding, _mask_finding)
    warnings = _match_entries(
        shown.preview.warnings,
        real.preview.warnings,
        lambda warning: (warning.kind, warning.environment),
        lambda warning: warning.model_copy(update={"text": _HIDDEN_TEXT}),
    )
    checks = {
        "findings": sort_findings(findings),
        "gaps": _match_entries(shown.checks.gaps, real.checks.gaps, bool, lambda _: _HIDDEN_TEXT),
        "stop_condition": real.checks.stop_condition,
    }
    preview = {
        "effects": _adopt_effects(shown.preview.effects, real.preview.effects),
        "warnings": warnings,
        "gaps": _match_entries(shown.preview.gaps, real.preview.gaps, bool, lambda _: _HIDDEN_TEXT),
    }
    return shown.model_copy(
        update={
            "checks": shown.checks.model_copy(update=checks),
            "preview": shown.preview.model_copy(update=preview),
        }
    )


def _match_entries[Entry](
    shown_entries: Sequence[Entry],
    real_entries: Sequence[Entry],
    identify: Callable[[Entry], Hashable],
    mask: Callable[[Entry], Entry],
) -> tuple[Entry, ...]:
    """Return the shown entries that are real too, and the other real ones masked."""
    real_identities = set(map(identify, real_entries))
    shown_identities = set(map(identify, shown_entries))
    masked_entries = (mask(entry) for entry in real_entries if identify(entry) not in shown_identities)
    kept_entries = (entry for entry in shown_entries if identify(entry) in real_identities)
    return (*kept_entries, *dict.fromkeys(masked_entries))


def _identify_finding(finding: ChangeFinding) -> Hashable:
    place = (finding.environment, mask_instance_keys(finding.subject))
    return finding.rule, finding.level, finding.is_stop_if_deployed, place


def _mask_finding(finding: ChangeFinding) -> ChangeFinding:
    subject = mask_instance_keys(finding.subject)
    text = build_resource_finding(rule=finding.rule, level=finding.level, address=subject).text
    return finding.model_copy(update={"subject": subject, "text": text, "key": ""})


def _adopt_effects(
    shown_effects: Sequence[UnitEffect], real_effects: Sequence[UnitEffect]
) -> tuple[UnitEffect, ...]:
    shown_by_unit = {(effect.deployer, effect.unit, effect.environment): effect for effect in shown_effects}
    effects = []
    for real in real_effects:
        bare_effect = real.model_copy(update={"differences": (), "label_changes": (), "terraform": None})
        shown = shown_by_unit.get((real.deployer, real.unit, real.environment), bare_effect)
        check = real.terraform and _mask_check(real.terraform, shown.terraform or TerraformCheck())
        differences = _match_entries(shown.differences, real.differences, _mask_difference, _mask_difference)
        effects.append(shown.model_copy(update={"terraform": check, "differences": differences}))
    return tuple(effects)


def _mask_difference(difference: Difference) -> Difference:
    subject = mask_instance_keys(difference.subject)
    return Difference(
        subject=subject, key=get_top_key(difference.key), before=HIDDEN_VALUE, after=CHANGED_VALUE
    )


def _mask_check(real: TerraformCheck, shown: TerraformCheck) -> TerraformCheck:
    actions = {
        address if address in shown.actions else mask_instance_keys(address): action
        for address, action in real.actions.items()
    }
    notes = tuple(note for note in real.notes if note in shown.notes)
    return real.model_copy(update={"actions": actions, "notes": notes, "findings": ()})
