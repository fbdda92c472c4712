"""An HTTP endpoint on loopback that keeps what it is sent: a SIEM, or a place for checkpoints."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from tests.fakes.http_service import Reply, Request, served

_REPLY_HEADERS = {"retry-after": "0", "location": "http://127.0.0.1:9/elsewhere"}


@dataclass
class Endpoint:
    """A SIEM: keeps what it takes; answers the codes in `answers` first, then 200."""

    url: str = ""
    answers: list[int] = field(default_factory=list)
    bodies: list[bytes] = field(default_factory=list)
    headers: list[dict[str, str]] = field(default_factory=list)

    def answer_request(self, request: Request) -> Reply:
        if request.method == "GET":
            return Reply(200, b"".join(body + b"\n" for body in self.bodies), _REPLY_HEADERS)
        status = self.answers.pop(0) if self.answers else 200
        if status == 200:
            self.bodies.append(request.body)
            self.headers.append(dict(request.headers))
        return Reply(status, headers=_REPLY_HEADERS)


@contextmanager
def collecting() -> Iterator[Endpoint]:
    """A running endpoint."""
    endpoint = Endpoint()
    with served(endpoint.answer_request, methods=("GET", "POST"), keep_alive=False) as url:
        endpoint.url = f"{url}/in?key=hidden"
        yield endpoint
