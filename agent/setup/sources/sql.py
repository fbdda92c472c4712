"""The source of SQL queries. It holds no data: each table records its reads with the source that it comes from."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence

from pydantic import JsonValue

from interlock.agent.access.source_contract.registry import find_sources_owning_tool
from interlock.agent.access.source_contract.source import Source
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest, authorize
from interlock.core.policy.egress import Origins
from interlock.tools.registry import ToolRunner

_TOOL = "sql_query"
_TOOLS_BY_TABLE = {
    "logs": "log_search",
    "log_counts": "log_search",
    "metrics": "metrics_query",
    "plan": "terraform_review",
    "spans": "trace_digest",
}
_TABLE_PATTERN = re.compile(rf"(?i)\b({'|'.join(_TOOLS_BY_TABLE)})\b(?:\('([\w.-]+)'\))?")


class SqlSource(Source):
    """Offers `sql_query` to those whom the policy allows it."""

    name = "sql"
    systems = frozenset({"sql"})
    toolsets = dict.fromkeys(("kubernetes", "logs", "metrics"), ("sql_",))

    def list_unavailable_tools(self, tool_runner: ToolRunner) -> Iterable[str]:
        requests = (AuthzRequest(_TOOL, cluster) for cluster in (*tool_runner.cluster_names, "*"))
        decisions = (authorize(self.runtime.policy, tool_runner.principal, request) for request in requests)
        return () if any(decision.allowed for decision in decisions) else (_TOOL,)

    def list_origins(self) -> Origins:
        return Origins()

    def predict_origins(self, tool: str, args: Mapping[str, JsonValue], default_cluster: str) -> Origins:
        """Count the stores that the query may name, because a store's error can quote it before any read."""
        origins = Origins()
        for table, name in _TABLE_PATTERN.findall(str(args.get("query"))):
            table_tool = _TOOLS_BY_TABLE[table.lower()]
            table_args = {"source" if table.lower() in ("logs", "spans") else "workspace": name}
            for source in find_sources_owning_tool(self.runtime.sources, table_tool):
                origins |= source.predict_origins(table_tool, table_args, default_cluster)
        return origins

    def build_authorization_request(self, call: CallRecord) -> AuthzRequest | None:
        """Return None, because the call records a grant for each table that it read."""
        return None

    def can_see_call_results(self, reader: Principal, calls: Sequence[CallRecord]) -> bool:
        return self.can_all_see_call_results([reader], calls)

    def can_all_see_call_results(self, readers: Sequence[Principal], calls: Sequence[CallRecord]) -> bool:
        from interlock.agent.access.visibility.named_readers import are_named_readers

        return are_named_readers(self.runtime, readers, calls)


SOURCE = SqlSource
