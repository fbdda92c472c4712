"""The lines that show what a press requests."""

from interlock.agent.answers.drafts import AnswerDraft
from interlock.agent.answers.offers import Offer
from interlock.agent.changes.offers.steps import format_offer_steps, needs_own_page
from interlock.approvals.record.request_phrases import PULL_REQUEST_DRAFT

WEB = {"kind": "Deployment", "namespace": "shop", "name": "web"}


def test_every_step_and_value_is_shown_and_none_starts_a_line():
    steps = [
        {"action": "annotate", "args": {**WEB, "annotations": {"a\n2. x": "b\n3. y", "c": None}}},
        {"action": "scale", "args": {**WEB, "replicas": 0}},
    ]
    offer = Offer(label="", action="steps", args={"cluster": "prod", "steps": steps}, reason="")
    lines = format_offer_steps(offer).splitlines()
    assert lines[2:] == ["   annotations.c: null", "2. scale Deployment web in prod/shop", "   replicas: 0"]
    assert not needs_own_page(offer)


def test_a_draft_shows_its_short_diff_on_a_page():
    offer = Offer(
        label="",
        action=PULL_REQUEST_DRAFT,
        args={"cluster": "prod", "draft": {"repository": "infra"}},
        reason="",
    )
    preview = {"files": [{"path": "a.yaml", "operation": "change", "diff": "-a: 1\n+a: 2\n"}]}
    draft = AnswerDraft.model_validate({"patch": " b: 1\n-a: 1\n+a: 2\n", "preview": preview})
    assert format_offer_steps(offer, draft).endswith('"infra"\n   | change a.yaml\n   | -a: 1\n   | +a: 2')
    assert needs_own_page(offer)
