"""A metric's course around a change. Times are seconds after the write, and each check runs in a new worker."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from datetime import timedelta

from interlock.agent.changes.follow_up.report import list_follow_up_turns
from interlock.agent.incidents.client import IncidentClient
from interlock.core.identity import Principal
from tests.fakes.changing import ANA
from tests.fakes.http_service import Reply
from tests.support.fix_threads import RESTART, build_alert, build_cluster, choose_start_time
from tests.support.measured_fixes import Shop, build_series_reply

EXECUTION = ("propose", "approve", "claim", "succeed")
WEB = {"namespace": "shop", "deployment": "web"}
RECOVERY = {-900: 670, 20: 1}


@dataclass
class MetricStore(Shop):
    """Serves one alerting rule, and series as their labels and their values from each second on."""

    courses: list = field(default_factory=list)
    failing_path: str = ""
    request_rates: dict = field(default_factory=dict)

    def answer_query(self, request):
        fields = request.query | request.form
        if request.path == self.failing_path:
            return Reply(403)
        if request.path.endswith("/rules"):
            rule = {"type": "alerting", "name": "Backlog", "query": "orders_waiting >= 50", "health": "ok"}
            return Reply.of({"status": "success", "data": {"groups": [{"rules": [rule]}]}})
        query = fields.get("query", "")
        series = [
            (labels, lambda at, course=course: find_value(course, at))
            for labels, course in self.courses
            if "orders_waiting" in query and ('deployment="web"' not in query or labels == WEB)
        ]
        if query == "request_rate":
            series = [({}, lambda at: find_value(self.request_rates, at))]
        return build_series_reply(
            request, series, min(float(fields.get("time", "inf")), self.clock.now.timestamp())
        )


def find_value(course, timestamp):
    second = timestamp - choose_start_time().timestamp()
    return next((course[since] for since in reversed(course) if since <= second), None)


def convert_to_time(second):
    return choose_start_time() + timedelta(seconds=second)


def open_course(open_thread, *courses, cluster=None, policy="", failing_path=""):
    store = MetricStore(courses=list(courses), failing_path=failing_path)
    thread = open_thread(cluster or build_cluster(), policy, shop=store)
    store.clock = thread.clock
    thread.clock.now = convert_to_time(-120)
    return thread


def run_checks(thread, change_id, *seconds):
    for second in seconds:
        thread.clock.now = convert_to_time(second)
        thread.clock.passes(0, change_id)
    return thread.read(change_id)


def write_change(thread, change_id, second=0):
    thread.clock.now = convert_to_time(second)
    thread.move(change_id, *EXECUTION)


def judge_restart(thread, checks=(-10, 5, 120, 150)):
    change_id = thread.request(RESTART)
    run_checks(thread, change_id, *(second for second in checks if second < 0))
    write_change(thread, change_id)
    return run_checks(thread, change_id, *(second for second in checks if second >= 0))


def read_report(thread, change):
    return list_follow_up_turns(thread.runtime, change.id)[0].answer.brief


def open_incident(thread, *, is_resolved=True):
    """Return an incident in the thread whose alert fired from second -300 until second 30."""
    client = IncidentClient(thread.runtime)
    alert = replace(build_alert("Backlog", "firing", **WEB), starts_at=convert_to_time(-300))
    (incident_id,) = client.receive_alerts([alert], Principal(ANA)).incidents
    if is_resolved:
        client.receive_alerts(
            [replace(alert, status="resolved", ends_at=convert_to_time(30))], Principal(ANA)
        )
    with thread.runtime.store.write() as connection:
        client.incidents.update_fields(connection, incident_id, conversation="cv_1")
    return replace(client.incidents.get(incident_id), opened_at=convert_to_time(-300))
