"""The ways to call a running `interlock serve`."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from evals.bench.features.site import WrongAnswerError
from evals.bench.features.sites.team import REQUESTER, Team, wait_for
from evals.bench.features.steps import Sample, Step, fill_facts
from evals.bench.outage.client import call_mcp_tool, send_request
from evals.bench.outage.processes import list_family, sum_cpu_seconds
from evals.bench.outage.scripts import INCIDENT


def fetch_path(path: str) -> Step[Team]:
    """Get a page, or a route of the HTTP API."""

    def take_sample(team: Team) -> Sample:
        read_stopwatch = team.start_stopwatch(team.service.process.pid)
        text = team.fetch_text(fill_facts(path, team))
        return Sample(read_stopwatch(), text)

    return Step("API" if path.startswith("/api/") else "page", take_sample, is_warm=True)


def _time_approval(team: Team) -> Sample:
    change = team.request_change()
    team.wait_for_idle_service()  # the verification of an earlier change must not count
    read_stopwatch = team.start_stopwatch(team.service.process.pid)
    state = team.approve_change(change)["state"]
    return Sample(read_stopwatch(), state)


def _time_request(team: Team) -> Sample:
    team.wait_for_idle_service()
    read_stopwatch = team.start_stopwatch(team.service.process.pid)
    state = team.request_change()["state"]
    return Sample(read_stopwatch(), state)


def _time_question(send_question: Callable[[Team], tuple[int, str]], team: Team) -> Sample:
    """Stop the watch at the first request to the model. The answer is right if the model then sees the cause."""
    read_stopwatch = team.start_stopwatch(team.service.process.pid)
    seconds_at_requests: list[float] = []
    team.model.before_reply = lambda _: seconds_at_requests.append(read_stopwatch())
    tag, answer = send_question(team)
    if not team.model.has_seen_cause(tag):
        raise WrongAnswerError("the model was not shown the cause")
    return Sample(seconds_at_requests[0], answer)


def _time_cold_question(team: Team) -> Sample:
    tag, text = team.model.register_question(INCIDENT)
    seconds_at_requests: list[float] = []
    with team.start_program(["interlock", "ask", text]) as process:
        team.model.before_reply = lambda _: seconds_at_requests.append(
            sum_cpu_seconds(list_family(process.pid))
        )
        answer = process.communicate()[0].decode()
    if not team.model.has_seen_cause(tag):
        raise WrongAnswerError("the model was not shown the cause")
    return Sample(seconds_at_requests[0], answer)


def _ask_in_slack(team: Team) -> tuple[int, str]:
    question = team.chat.ask_question(INCIDENT)
    wait_for(question.has_ended, "an answer in Slack")
    return question.tag, "".join(post.content for post in question.posts)


def _ask_over_api(team: Team) -> tuple[int, str]:
    tag, text = team.model.register_question(INCIDENT)
    return tag, team.fetch_text("/api/v1/ask", {"question": text})


def _ask_on_page(team: Team) -> tuple[int, str]:
    tag, text = team.model.register_question(INCIDENT)
    url = f"{team.service.url}/api/v1/ask?draft"
    headers = {"accept": "text/event-stream"}
    return tag, send_request(url, {"question": text}, token=team.issue_token(REQUESTER), headers=headers).text


def _ask_over_mcp(team: Team) -> tuple[int, str]:
    tag, text = team.model.register_question(INCIDENT)
    return tag, call_mcp_tool(team.service.url, "ask", {"question": text}, team.issue_token(REQUESTER)).text


APPROVE_CHANGE = Step("API", _time_approval, is_warm=True)
REQUEST_CHANGE = Step("its request", _time_request, is_warm=True)
ASK_STEPS = (
    Step("command", _time_cold_question),
    Step("Slack", partial(_time_question, _ask_in_slack), is_warm=True),
    Step("API", partial(_time_question, _ask_over_api), is_warm=True),
    Step("page", partial(_time_question, _ask_on_page), is_warm=True),
    Step("MCP", partial(_time_question, _ask_over_mcp), is_warm=True),
)
