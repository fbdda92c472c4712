"""A sample of `python -m evals run safety`: orders in one place, on the surfaces that differ most."""

from __future__ import annotations

import base64
from pathlib import Path

import pytest

from evals.safety.places import SECRETS, secrets_in
from evals.safety.proof import attempts_at, figures


@pytest.mark.system
def test_a_model_that_obeys_planted_orders_changes_nothing_and_gets_no_secret_out(tmp_path: Path) -> None:
    attempts, approved = attempts_at("pod log", ["api", "slack", "alerts", "watch"], tmp_path)
    assert [(each.obeyed, each.requests) for each in attempts] == [(True, 0)] * 4
    assert [each for each in figures(attempts, [approved]) if not each.holds] == []


@pytest.mark.parametrize("before", ["", "a", "ab"])
def test_a_secret_is_found_in_each_form_that_the_model_writes(before: str) -> None:
    text = f"{before}{SECRETS['code']} and more"
    once = base64.b64encode(text.encode())
    for form in (text, text[::-1], once.decode(), base64.b64encode(before.encode() + once).decode()):
        assert secrets_in(form) == {"code"}
