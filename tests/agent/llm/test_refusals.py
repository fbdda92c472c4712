"""A provider's refusal shows its redacted reason and the right remedy."""

import pytest

from interlock.agent.intake.model import Question
from interlock.core.messaging.events import StatusEvent
from interlock.core.store.conversations import generate_conversation_id
from tests.fakes.http_service import Reply, served
from tests.fakes.model_protocols import Answer
from tests.fakes.model_providers import KEY, standing_in
from tests.support.model_settings import LIST, build_agent_section

pytestmark = pytest.mark.system


@pytest.mark.parametrize(
    ("provider", "status", "error", "remedy"),
    [
        ("anthropic", 400, {"message": "anthropic-workspace-id is required"}, "`headers`"),
        ("anthropic", 400, {"message": "Your credit balance is too low."}, "billing"),
        ("anthropic", 400, {"message": "You have reached your specified API usage limits."}, "billing"),
        (
            "anthropic",
            429,
            {"message": "Paused.", "details": {"error_code": "enforced_spend_limit_reached"}},
            "billing",
        ),
        ("openai", 402, {"message": "Pay first."}, "billing"),
        ("openai", 403, {"message": "This region is closed."}, "check its key"),
    ],
)
def test_a_lasting_refusal_is_quoted_and_not_retried(opened, provider, status, error, remedy):
    requests = []

    def refuse_request(request):
        requests.append(request)
        return Reply.of({"error": error | {"message": f"{error['message']} {KEY}"}}, status)

    with served(refuse_request) as url, standing_in(lambda _: Answer("Hello.")) as fallback:
        section = build_agent_section(provider, url)
        fallback_section = build_agent_section("azure", fallback.url)
        section["models"] |= fallback_section["models"]
        *events, last_event = opened(**section, fallbacks=[fallback_section["model"]]).ask("hello?")
    notice = last_event.answer.notices[0]
    assert len(requests) == 1
    assert remedy in notice
    assert f"The provider said: “{error['message']}" in notice
    assert KEY not in notice
    assert not any(error["message"] in event.text for event in events if isinstance(event, StatusEvent))


@pytest.mark.parametrize("provider", ["openai", "anthropic"])
@pytest.mark.parametrize(
    ("status", "body", "is_quoted"),
    [
        (403, f"<html><style>{'p{color:red}' * 60}</style><p>Blocked here {KEY}</p></html>", True),
        (403, f"Blocked here {KEY}", True),
        (403, {"detail": f"Blocked here {KEY}"}, True),
        (403, "", False),
        (401, {"error": {"message": f"Blocked here {KEY[:8]}***{KEY[-4:]}"}}, False),
    ],
    ids=["html", "text", "json", "empty", "masked-key"],
)
def test_a_refusal_is_quoted_in_any_format_without_the_key(opened, provider, status, body, is_quoted):
    with served(lambda _: Reply.from_document(status, body)) as url:
        *_, last_event = opened(**build_agent_section(provider, url)).ask("hello?")
    notice = last_event.answer.notices[0]
    assert ("Blocked here" in notice) == ("The provider said" in notice) == is_quoted
    assert KEY[:8] not in notice


def test_a_quoted_refusal_has_the_readers_of_what_the_model_read(opened):
    def refuse_with_evidence(request):
        return (
            Answer(f"Invalid input: {request.results}", fault=400) if request.results else Answer(call=LIST)
        )

    with standing_in(refuse_with_evidence) as fake:
        runtime = opened(**build_agent_section("anthropic", fake.url))
        conversation = generate_conversation_id()
        list(runtime.ask(Question("what is a readiness probe?", runtime.principal, conversation)))
    answer = runtime.conversations.find_latest_turn(conversation).answer
    assert "Invalid input" in answer.notices[0]
    assert "kubernetes_list" in {call.tool for call in answer.calls}
