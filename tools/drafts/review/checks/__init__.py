"""The checks that a review adds to the assessment. They need the live cluster's calls, load and nodes."""

from interlock.tools.drafts.review.checks import calls, capacity, resources

LIVE_CHECKS = (
    calls.check_calls,
    resources.check_use,
    resources.check_quotas,
    resources.check_limit_ranges,
    capacity.check_scheduling,
    capacity.check_scaling,
)
