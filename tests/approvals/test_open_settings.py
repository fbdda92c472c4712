"""The settings refuse an `approvals.edits.open` that could not work, and name the fix."""

import pytest

from interlock.approvals.settings import ApprovalsSettings

MAIN = {"main": {"write": {"in_cluster": True}}}
LIMITED_MAIN = {"main": {"write": {"in_cluster": True}, "namespaces": ["shop"]}}


@pytest.mark.parametrize(
    ("section", "fix"),
    [
        ({"edits": {"open": ["main/*"]}, "clusters": MAIN}, "split installation or solo mode"),
        ({"edits": {"open": ["mian/shop"]}, "clusters": MAIN}, "write one of main"),
        ({"edits": {"open": ["main/blog"]}, "clusters": LIMITED_MAIN}, "widen that limit"),
        ({"edits": {"open": ["main/*"]}, "clusters": LIMITED_MAIN, "split": True}, "widen that limit"),
        ({"edits": {"api_groups": ["source.toolkit.fluxcd.io"]}}, "remove it from `api_groups`"),
        ({"edits": {"api_groups": ["admissionregistration.k8s.io"]}}, "remove it from `api_groups`"),
        ({"edits": {"api_groups": ["*"]}}, "should match pattern"),
    ],
)
def test_a_grant_that_cannot_work_is_refused_with_its_fix(section, fix):
    with pytest.raises(ValueError, match=fix):
        ApprovalsSettings.model_validate(section)


@pytest.mark.parametrize(
    "section",
    [
        {"edits": {"open": ["main/shop"]}, "clusters": LIMITED_MAIN},
        {"edits": {"open": ["main/*"]}, "clusters": MAIN, "solo": True},
        {"edits": {"open": ["main/*"]}, "split": True},
    ],
)
def test_a_pilot_opens_a_namespace_and_solo_or_split_a_cluster(section):
    assert ApprovalsSettings.model_validate(section).edits.select_cluster("main").is_open("shop")
