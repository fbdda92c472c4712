"""However a gateway numbers and cuts parallel tool calls, the same calls arrive."""

import json
import operator
import random
from functools import reduce

import pytest

from interlock.agent.llm.signatures import GatewayChat
from tests.fakes.http_service import Reply, served

ARGUMENTS = [{"kind": kind} for kind in ("pods", "services", "nodes")]


def build_stream(indexes, repeats_id, generator):
    calls = []
    for number, index in enumerate(indexes):
        position = {} if index is None else {"index": index}
        identity = {**position, "id": f"call_{number}"}
        text = json.dumps(ARGUMENTS[number])
        cut = generator.randrange(len(text))
        first_piece = {**identity, "function": {"name": "list", "arguments": text[:cut]}}
        calls.append(
            [first_piece, {**(identity if repeats_id else position), "function": {"arguments": text[cut:]}}]
        )
    can_interleave = repeats_id or len(set(indexes)) == len(indexes)
    for pieces in zip(*calls, strict=True) if can_interleave else calls:
        for piece in pieces:
            choice = {"index": 0, "delta": {"role": "assistant", "tool_calls": [piece]}}
            yield f"data: {json.dumps({'choices': [choice]})}\n\n".encode()


@pytest.mark.parametrize("repeats_id", [False, True])
@pytest.mark.parametrize("indexes", [(0, 1, 2), (0, 0, 0), (1, 0, 1), (None, None, None)])
def test_parallel_calls_keep_their_own_arguments(indexes, repeats_id):
    generator = random.Random(1)

    def send_stream(_request):
        return Reply(
            200, b"".join(build_stream(indexes, repeats_id, generator)), {"content-type": "text/event-stream"}
        )

    with served(send_stream) as url:
        model = GatewayChat(model="test", base_url=url, api_key="made-up", use_responses_api=False)
        for _ in range(3):
            message = reduce(operator.add, model.stream("list them"))
            assert [call["args"] for call in message.tool_calls] == ARGUMENTS
