"""The matchers of a silence are checked."""

from __future__ import annotations

import pytest

from interlock.approvals.clusters.actions.silence import Matcher, _alert_matches_all
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView


def test_an_invalid_regular_expression_is_bad_input():
    with pytest.raises(BadInput, match="is no regular expression"):
        _alert_matches_all(JsonView({"labels": {}}), [Matcher(name="pod", value="web-(", is_regex=True)])
