"""Stand-ins for Microsoft Entra, Azure Resource Manager and Log Analytics, in a busy company."""

from __future__ import annotations

import json
import re
import uuid
from collections import Counter
from datetime import datetime, timedelta
from urllib.parse import parse_qsl, urlencode

from tests.fakes.http_service import Reply
from tests.fakes.kusto import KustoError, run_query

SUBSCRIPTION = "5d1c7a52-3f0e-4b7a-9c41-0a6e2f8b9d10"
WORKSPACE = "7b0e6c1a-52d4-4c39-8f6b-3e9a1d2c4f55"
ROOT = f"/subscriptions/{SUBSCRIPTION}"
ENTRA_TOKEN, PLANTED_SECRET, PLANTED_ADDRESS = (
    "stand-in-entra-token",
    "kelp-heron-anvil",
    "mara.ito@example.org",
)
POSTGRES_TYPE, AKS_TYPE = (
    "Microsoft.DBforPostgreSQL/flexibleServers",
    "Microsoft.ContainerService/managedClusters",
)
MARA = {"caller": PLANTED_ADDRESS, "claims": {"name": "Mara Ito", "ipaddr": "203.0.113.7"}}
PIPELINE = {"caller": "0f6f2a3c-1111-4222-8333-444455556666", "claims": {"appid": "9a8b7c6d-1111-4222-8333-444455556666"}}  # fmt: skip
_EVENT_FILTER = re.compile(
    r"eventTimestamp ge '([^']+)' and eventTimestamp le '([^']+)'(?: and (resourceGroupName|resourceUri|resourceProvider) eq '([^']+)')?"
)


def build_resource_id(group, type_name, name):
    return f"{ROOT}/resourceGroups/{group}/providers/{type_name}/{name}"


DATABASE = build_resource_id("rg-shop", POSTGRES_TYPE, "pg-orders")
AKS = build_resource_id("rg-platform", AKS_TYPE, "aks-prod")
DATABASE_HOST = "pg-orders.postgres.database.azure.com"
NODE_ID = f"azure://{ROOT}/resourceGroups/mc_rg-platform_aks-prod_westeurope/providers/Microsoft.Compute/virtualMachineScaleSets/aks-general-31415926-vmss/virtualMachines/0"


def format_time(at):
    return at.strftime("%Y-%m-%dT%H:%M:%S.%f0Z")


def refuse(status, code, message, **headers):
    return Reply.of({"error": {"code": code, "message": message}}, status, **headers)


class Entra:
    """Gives a token to the client with the right secret or assertion. It needs HTTPS."""

    def __init__(self, credential):
        self.credential, self.forms = credential, []

    def __call__(self, request):
        tenant_url = f"https://{request.headers['host']}/{request.path.split('/')[1]}"
        if request.method == "GET":
            endpoints = {
                f"{name}_endpoint": f"{tenant_url}/oauth2/v2.0/{name}" for name in ("token", "authorization")
            }
            return Reply.of({"issuer": f"{tenant_url}/v2.0", **endpoints})
        self.forms.append(form := dict(parse_qsl(request.body.decode())))
        if (credential := form.get("client_secret") or form["client_assertion"]) == self.credential:
            return Reply.of({"access_token": ENTRA_TOKEN, "token_type": "Bearer", "expires_in": 3600})
        text = (
            "AADSTS7000215: Invalid client secret"
            if "client_secret" in form
            else "AADSTS700213: No matching federated identity record"
        )
        description = f"{text} for {credential}. Trace ID: 1 Correlation ID: 2"
        return Reply.of({"error": "invalid_client", "error_description": description}, 401)


class _ThrottledService:
    """Checks the token, and answers every `throttle_every`th request with 429."""

    def __init__(self, token):
        self.token, self.requests, self.throttle_every, self.refusals = token, [], 0, {}
        self._attempts = Counter()

    def __call__(self, request):
        self.requests.append(request)
        if request.headers.get("authorization") != f"Bearer {self.token}":
            return refuse(401, "InvalidAuthenticationToken", "The access token is invalid.")
        key = str((request.path, request.query, request.body))
        self._attempts[key] += 1
        if (
            self.throttle_every
            and self._attempts[key] == 1
            and len(self._attempts) % self.throttle_every == 0
        ):
            return refuse(429, "RateLimiting", "Too many requests.", retry_after="0.01")
        if reply := next(
            (
                reply
                for word, reply in self.refusals.items()
                if word in request.path or word.encode() in request.body
            ),
            None,
        ):
            return reply
        try:
            return self.answer(request)
        except KustoError as error:
            return refuse(400, "BadRequest", str(error))


class ResourceManager(_ThrottledService):
    """One subscription: the shop's database, an AKS cluster, and `teams` other teams with their own activity."""

    def __init__(self, now, token, teams=40):
        super().__init__(token)
        self.now = now
        self.resources, self.events, self.records, self.alerts, self.statuses, self.outages = (
            [],
            [],
            [],
            [],
            [],
            [],
        )
        self.add_resource(
            DATABASE,
            state="Ready",
            version="16",
            network={"publicNetworkAccess": "Enabled"},
            administratorLogin=PLANTED_SECRET,
        )
        pools = [{"name": name, "count": 3, "vmSize": "Standard_D4s_v5", "provisioningState": "Succeeded", "powerState": {"code": "Running"}} for name in ("system", "general")]  # fmt: skip
        self.add_resource(
            AKS,
            nodeResourceGroup="MC_rg-platform_aks-prod_westeurope",
            agentPoolProfiles=pools,
            powerState={"code": "Running"},
        )
        self.add_resource(build_resource_id("rg-shop", POSTGRES_TYPE, "pg-orders-replica"), state="Ready")
        for team in range(teams):
            database = build_resource_id(f"rg-team{team}", POSTGRES_TYPE, f"pg-team{team}")
            self.add_resource(database, state="Ready")
            self.add_alert(database, f"team{team}-cpu", 5 + team)
            for number in range(30):
                account = build_resource_id(
                    f"rg-team{team}", "Microsoft.Storage/storageAccounts", f"team{team}store{number}"
                )
                self.add_resource(account, provisioningState="Succeeded")
                self.add_operation(
                    account, "Microsoft.Storage/storageAccounts/write", 1 + 3 * number, PIPELINE
                )
            self.add_operation(
                f"{database}/firewallRules/allow-aks", f"{POSTGRES_TYPE}/firewallRules/delete", 21, PIPELINE
            )

    def ago(self, minutes):
        return format_time(self.now - timedelta(minutes=minutes))

    def add_resource(self, resource_id, kind="", **properties):
        words = resource_id.split("/")
        self.resources.append({
            "id": resource_id, "name": words[-1], "type": "/".join([words[6], *words[7::2]]).lower(), "kind": kind, "location": "westeurope",
            "resourceGroup": words[4].lower(), "sku": {"name": "Standard_D2ds_v5"} if words[7] == "flexibleServers" else None, "properties": properties,
        })  # fmt: skip
        self.add_health(resource_id, "Available", 20_000)

    def add_operation(
        self,
        resource_id,
        operation,
        minutes,
        actor,
        *,
        error="",
        body=None,
        changes=None,
        category="Administrative",
    ):
        """Log the start and the end of an operation. With `changes`, Resource Graph has a record of it."""
        correlation_id = str(uuid.UUID(int=len(self.events) + 1))
        status_message = (
            {"statusMessage": json.dumps({"error": {"code": error, "message": PLANTED_SECRET}})}
            if error
            else {}
        )
        for status, offset, properties in (
            ("Started", 0, {"requestbody": json.dumps({"properties": body})} if body else {}),
            ("Failed" if error else "Succeeded", 0.25, status_message),
        ):
            self.events.append({
                **actor, "correlationId": correlation_id, "eventTimestamp": self.ago(minutes - offset), "level": "Informational",
                "category": {"value": category}, "operationName": {"value": operation}, "status": {"value": status},
                "resourceId": resource_id, "resourceGroupName": resource_id.split("/")[4],
                "resourceProviderName": {"value": resource_id.split("/")[6]}, "properties": properties,
            })  # fmt: skip
        if changes:
            attributes = {"timestamp": self.ago(minutes - 0.2), "correlationId": correlation_id, "changedBy": actor["caller"], "clientType": "Azure Portal", "operation": operation.lower()}  # fmt: skip
            values = {path: {"previousValue": old, "newValue": new} for path, (old, new) in changes.items()}
            properties = {"targetResourceId": resource_id, "changeType": "Update", "changeAttributes": attributes, "changes": values}  # fmt: skip
            self.records.append(
                {
                    "id": correlation_id,
                    "resourceGroup": resource_id.split("/")[4].lower(),
                    "properties": properties,
                }
            )

    def add_health(self, resource_id, state, minutes, summary=""):
        properties = {"availabilityState": state, "summary": summary, "occuredTime": self.ago(minutes)}
        self.statuses.insert(
            0,
            {
                "id": f"{resource_id.lower()}/providers/Microsoft.ResourceHealth/availabilityStatuses/{minutes}",
                "properties": properties,
            },
        )

    def add_outage(self, service, region, minutes):
        impact = [{"impactedService": service, "impactedRegions": [{"impactedRegion": region}]}]
        self.outages.append({"properties": {"eventType": "ServiceIssue", "status": "Active", "title": f"{service} in {region}", "impactStartTime": self.ago(minutes), "impact": impact}})  # fmt: skip

    def add_alert(self, resource_id, name, minutes, condition="Fired"):
        essentials = {
            "severity": "Sev1", "signalType": "Metric", "monitorCondition": condition, "monitorService": "Platform",
            "targetResource": resource_id.lower(), "targetResourceGroup": resource_id.split("/")[4].lower(), "startDateTime": self.ago(minutes),
        }  # fmt: skip
        self.alerts.append(
            {
                "id": f"{ROOT}/providers/Microsoft.AlertsManagement/alerts/{len(self.alerts)}",
                "name": name,
                "properties": {"essentials": essentials},
            }
        )

    def answer(self, request):
        if "api-version" not in request.query:
            return refuse(400, "MissingApiVersionParameter", "The api-version query parameter is required.")
        if (request.method, request.path) == ("POST", "/providers/Microsoft.ResourceGraph/resources"):
            return self._query_graph(request.json)
        scope, _, collection = request.path.lower().rpartition("/providers/")
        if request.method == "GET" and collection == "microsoft.insights/metrics":
            return self._read_metrics(request.query)
        list_rows = {
            "microsoft.insights/eventtypes/management/values": self._list_events,
            "microsoft.alertsmanagement/alerts": self._list_alerts,
            "microsoft.resourcehealth/availabilitystatuses": self._list_statuses,
            "microsoft.resourcehealth/events": lambda *_: self.outages,
        }.get(collection)
        if request.method != "GET" or list_rows is None or not scope.startswith(ROOT):
            return refuse(404, "NotFound", "There is no such path.")
        rows, start = list_rows(scope, request.query), int(request.query.get("$skipToken", 0))
        end = start + int(request.query.get("pageCount", 200))
        link = f"https://management.azure.com{request.path}?{urlencode({**request.query, '$skipToken': end})}"
        return Reply.of({"value": rows[start:end], **({"nextLink": link} if end < len(rows) else {})})

    def _query_graph(self, body):
        assert body["subscriptions"] == [SUBSCRIPTION]
        groups = [{"id": name, "name": name, "type": "microsoft.resources/subscriptions/resourcegroups"} for name in {"rg-empty", *(row["resourceGroup"] for row in self.resources)}]  # fmt: skip
        tables = {
            "resources": (self.resources[0], self.resources),
            "resourcechanges": (("id", "resourceGroup", "properties"), self.records),
            "resourcecontainers": (groups[0], groups),
        }
        rows, start = run_query(body["query"], tables), int(body["options"].get("$skipToken", 0))
        page = rows[start : start + min(body["options"]["$top"], 400)]
        more = {"$skipToken": str(start + len(page))} if start + len(page) < len(rows) else {}
        document = {
            "totalRecords": len(rows),
            "count": len(page),
            "resultTruncated": "false",
            "data": page,
            **more,
        }
        headers = {"x-ms-user-quota-remaining": "14", "x-ms-user-quota-resets-after": "00:00:05"}
        return Reply(200, json.dumps(document, default=format_time).encode(), headers)

    def _list_events(self, _, query):
        if not (match := _EVENT_FILTER.fullmatch(query["$filter"])):
            raise KustoError("The filter has none of the allowed patterns.")
        start, end = (format_time(datetime.fromisoformat(text)) for text in match.groups()[:2])

        def is_match(event):
            values = {"resourceGroupName": event["resourceGroupName"], "resourceUri": event["resourceId"], "resourceProvider": event["resourceProviderName"]["value"]}  # fmt: skip
            return start <= event["eventTimestamp"] <= end and (
                not match[3] or values[match[3]].lower() == match[4].lower()
            )

        return sorted(filter(is_match, self.events), key=lambda event: event["eventTimestamp"], reverse=True)

    def _list_alerts(self, _, query):
        assert ("timeRange" in query) != ("customTimeRange" in query)
        start = (
            query["customTimeRange"].partition("/")[0]
            if "customTimeRange" in query
            else self.ago(30 * 24 * 60)
        )
        return [
            alert
            for alert in self.alerts
            for essentials in [alert["properties"]["essentials"]]
            if essentials["startDateTime"] >= start
            and all(
                query.get(key, essentials[key]) == essentials[key]
                for key in ("targetResourceGroup", "monitorCondition")
            )
        ]

    def _list_statuses(self, scope, _):
        statuses = [status for status in self.statuses if status["id"].startswith(f"{scope}/")]
        if "/providers/" in scope:
            return statuses
        return list({status["id"].rpartition("/")[0]: status for status in reversed(statuses)}.values())

    def _read_metrics(self, query):
        names = query.get("metricnames", "Default").split(",")
        if "nonsense" in names:
            return refuse(
                400, "BadRequest", "Failed to find metric configuration. Valid metrics: cpu_percent"
            )

        def build_metric(name):
            key = "total" if name == "connections_failed" else "average"
            samples = [
                {"timeStamp": self.ago(minutes), key: 40 * (minutes <= 15) if key == "total" else 12.5}
                for minutes in range(60, 0, -5)
            ]
            return {
                "id": name, "type": "Microsoft.Insights/metrics", "name": {"value": name}, "errorCode": "Success",
                "unit": "Percent" if "percent" in name else "Count", "timeseries": [{"data": [*samples, {"timeStamp": self.ago(0)}]}],
            }  # fmt: skip

        return Reply.of(
            {"timespan": query["timespan"], "interval": "PT5M", "value": list(map(build_metric, names))}
        )


_SPAN_COLUMNS = (
    "TimeGenerated OperationId ParentId AppRoleName AppRoleInstance AppVersion Properties Type _ResourceId"
)
TABLE_COLUMNS = {
    "ContainerLogV2": "TimeGenerated Computer ContainerId ContainerName PodName PodNamespace LogMessage LogSource LogLevel Type _ResourceId",
    "AppTraces": f"{_SPAN_COLUMNS} Message SeverityLevel",
    "AppRequests": f"{_SPAN_COLUMNS} Id Name Url Success ResultCode DurationMs",
    "AppDependencies": f"{_SPAN_COLUMNS} Id Name Target DependencyType Data Success ResultCode DurationMs",
    "AppExceptions": f"{_SPAN_COLUMNS} ExceptionType OuterMessage",
}


class LogAnalytics(_ThrottledService):
    """One workspace. With `is_partial` it reports an error beside its rows, with status 200."""

    def __init__(self, token):
        super().__init__(token)
        self.rows, self.is_partial = {table: [] for table in TABLE_COLUMNS}, False

    def add_row(self, table, at, **values):
        assert values.keys() <= set(TABLE_COLUMNS[table].split())
        self.rows[table].append(
            dict.fromkeys(TABLE_COLUMNS[table].split(), "") | {"Type": table, "TimeGenerated": at, **values}
        )

    def add_container_line(self, at, namespace, pod, message, cluster=AKS):
        values = {
            "PodNamespace": namespace,
            "PodName": pod,
            "ContainerName": "app",
            "LogMessage": message,
            "LogLevel": "unknown",
        }
        self.add_row("ContainerLogV2", at, _ResourceId=cluster.lower(), **values)

    def answer(self, request):
        if (request.method, request.path) != ("POST", f"/v1/workspaces/{WORKSPACE}/query"):
            return refuse(404, "PathNotFoundError", "The requested path does not exist")
        start, end = map(datetime.fromisoformat, request.json["timespan"].split("/"))
        tables = {
            table: (
                TABLE_COLUMNS[table].split(),
                [row for row in rows if start <= row["TimeGenerated"] <= end],
            )
            for table, rows in self.rows.items()
        }
        rows = run_query(request.json["query"], tables)
        # The API sends a dynamic value as JSON text.
        cells = [
            [json.dumps(cell) if isinstance(cell, dict) else cell for cell in row.values()] for row in rows
        ]
        columns = [{"name": name, "type": "string"} for name in (rows[0] if rows else ())]
        document = {"tables": [{"name": "PrimaryResult", "columns": columns, "rows": cells}]}
        if self.is_partial:
            details = [
                {
                    "code": "EngineError",
                    "message": "Query result set has exceeded the internal data size limit",
                }
            ]
            document["error"] = {
                "code": "PartialError",
                "message": "There were some errors.",
                "details": details,
            }
        return Reply(200, json.dumps(document, default=format_time).encode())
