"""Client for AWS Cost Explorer.

Each page costs $0.01 and the figures change about once a day, so results are cached for several hours.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping
from datetime import date

from cachetools.func import ttl_cache
from pydantic import JsonValue

from interlock.tools.sources.platforms.aws import AwsPlatform
from interlock.tools.sources.platforms.platform import CostKey, parse_number_field
from interlock.tools.sources.platforms.settings import PlatformSettings
from interlock.tools.sources.platforms.shapes import Cost, Found

_CACHE_TTL_SECONDS, _MAX_PERIODS = 6 * 3_600, 100


class CostExplorer(AwsPlatform):
    """Reads the AWS bill by service or by team tag. Its `region` is us-east-1."""

    title = "Cost Explorer"
    shapes = frozenset({"costs"})
    service_id = "ce"
    operations = ("GetCostAndUsage",)

    def __init__(self, name: str, settings: PlatformSettings, environment: Mapping[str, str]) -> None:
        super().__init__(name, settings, environment)
        self._get_costs = ttl_cache(ttl=_CACHE_TTL_SECONDS)(self._fetch_uncached_costs)

    def fetch_costs(self, group_by: CostKey, start: date, end: date) -> Found[Cost]:
        """Return the amortized cost of each service or team, from the cache if possible.

        Amortized cost charges reservations and savings plans to their users; unblended cost shows 0 for them.
        Cost by namespace is not available: the result then holds only a note.
        """
        if group_by == "namespace":
            return Found((), (f"{self.name} reports cost by service and team, not by namespace",))
        return self._get_costs(group_by, start, end)

    def _fetch_uncached_costs(self, group_by: CostKey, start: date, end: date) -> Found[Cost]:
        group: JsonValue = {"Type": "TAG", "Key": self.settings.team_label} if group_by == "team" else {"Type": "DIMENSION", "Key": "SERVICE"}  # fmt: skip
        body: dict[str, JsonValue] = {
            "TimePeriod": {"Start": str(start), "End": str(end)},
            "Granularity": "MONTHLY",
            "Metrics": ["AmortizedCost"],
            "GroupBy": [group],
        }
        periods = self.aws.list_items("GetCostAndUsage", body, "ResultsByTime", _MAX_PERIODS, "NextPageToken")
        amounts: dict[tuple[str, str], float] = defaultdict(float)
        for cost_group in (
            period_group for period in periods.items for period_group in period.get_children("Groups")
        ):
            key = (
                "".join(cost_group.get_string_list("Keys")).removeprefix(f"{self.settings.team_label}$")
                or "without a team"
            )
            cost = cost_group.get_child("Metrics", "AmortizedCost")
            amounts[key, cost.get_text("Unit")] += parse_number_field(cost, "Amount")
        basis = (
            "the bill, amortized, still estimated"
            if any(time_period.get_bool("Estimated") for time_period in periods.items)
            else "the bill, amortized"
        )
        costs = (Cost(key=key, start=start, end=end, amount=amount, currency=unit, basis=basis) for (key, unit), amount in amounts.items())  # fmt: skip
        return Found(tuple(costs), self.describe_truncation(periods, "cost"))


PLATFORM = CostExplorer
