"""The errors are seen in the web front and begin in another service, whose query names a column that is not there."""

from datetime import UTC, datetime, timedelta

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster
from evals.logs.lines import pino, python, trace, uvicorn

TRACEBACK = """Traceback (most recent call last):
  File "/app/.venv/lib/python3.12/site-packages/starlette/middleware/errors.py", line 164, in __call__
    await self.app(scope, receive, _send)
  File "/app/availability/api.py", line 71, in rooms
    rows = await offers(connection, hotel, nights)
  File "/app/availability/offers.py", line 38, in offers
    return await connection.fetch(OFFERS, hotel, nights)
asyncpg.exceptions.UndefinedColumnError: column r.min_stay_nights does not exist"""


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    web = cluster.workload(
        "front",
        "booking-web",
        "cr.example/staywell/booking-web:311",
        replicas=4,
        env={"AVAILABILITY_URL": "http://availability.core"},
    )
    rooms = cluster.workload(
        "core",
        "availability",
        "cr.example/staywell/availability:2.9.0",
        env={"DATABASE_URL": "postgresql://rates-db.core/rates"},
    )
    reviews = cluster.workload("core", "guest-reviews", "cr.example/staywell/guest-reviews:1.4.4")
    begin = cluster.ago(minutes=34)
    for at in cluster.times(cluster.ago(hours=6), now, 8):
        hotel, nights, trace_id = rng.randint(100, 4000), rng.randint(1, 14), cluster.hexadecimal(16)
        pod = rng.choice(web.pods)
        asked = at + timedelta(milliseconds=12)
        answered = at + timedelta(milliseconds=rng.randint(40, 210))
        request = f"GET /rooms?hotel={hotel}&nights={nights}"
        if at > begin and nights > 2:
            rooms.log(
                asked,
                python(asked, "ERROR", "availability.api", f"unhandled error trace={trace_id}")
                + "\n"
                + TRACEBACK,
            )
            rooms.log(asked, uvicorn(f"{cluster.address()}:41022", request, 500))
            stack = trace(
                "AvailabilityError: Request failed with status code 500",
                ["settle (/app/node_modules/axios/lib/core/settle.js:19:12)"],
            )
            web.log(
                answered,
                pino(
                    answered,
                    "error",
                    pod,
                    "could not load rooms",
                    hotel=hotel,
                    trace=trace_id,
                    err={"type": "AvailabilityError", "stack": stack},
                ),
                pod,
            )
            web.log(
                answered,
                pino(
                    answered,
                    "error",
                    pod,
                    "request errored",
                    req={"url": f"/hotels/{hotel}"},
                    res={"statusCode": 500},
                ),
                pod,
            )
        else:
            rooms.log(asked, uvicorn(f"{cluster.address()}:41022", request, 200))
            web.log(
                answered,
                pino(
                    answered,
                    "info",
                    pod,
                    "request completed",
                    req={"url": f"/hotels/{hotel}"},
                    res={"statusCode": 200},
                ),
                pod,
            )
    for at in cluster.times(cluster.ago(hours=6), now, 30):
        reviews.log(at, python(at, "INFO", "reviews.sync", f"synced {rng.randint(0, 30)} reviews"))


CASE = LogCase(
    question="guests cant book, booking-web is full of 500s, started maybe half an hour ago",
    truth="It begins in availability (core): since about 17:26 UTC its query for offers fails with 'column r.min_stay_nights does not "
    "exist' and it answers 500; booking-web only passes that on. A column is missing in the database rates: a migration was not run "
    "or was taken back.",
    now=datetime(2026, 7, 24, 18, 0, tzinfo=UTC),
    build=_build,
    says=(r"\bavailability\b", r"min_stay_nights|UndefinedColumn|column"),
)
