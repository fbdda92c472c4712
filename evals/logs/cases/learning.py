"""Healthy: people mistype their passwords and robots ask for pages that never were."""

from datetime import UTC, datetime

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster
from evals.logs.lines import nginx, spring


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    login = cluster.workload("identity", "login", "registry.lernwelt.example/login:9.3.0", replicas=3)
    web = cluster.workload("identity", "campus-web", "nginx:1.26.2")
    for at in cluster.times(cluster.ago(hours=11), now, 10):
        user = rng.randint(1000, 90_000)
        if rng.random() < 0.3:
            reason = rng.choice(
                (
                    "BadCredentialsException: Bad credentials",
                    "BadCredentialsException: Bad credentials",
                    "LockedException: User account is locked",
                )
            )
            login.log(
                at,
                spring(
                    at, "ERROR", "d.l.identity.LoginFailureHandler", f"login failed for user {user}: {reason}"
                ),
            )
        else:
            login.log(at, spring(at, "INFO", "d.l.identity.LoginSuccessHandler", f"user {user} logged in"))
    for at in cluster.times(cluster.ago(hours=11), now, 9):
        robot = rng.random() < 0.25
        request = (
            rng.choice(("GET /wp-login.php", "GET /.env", "GET /phpmyadmin/"))
            if robot
            else rng.choice(("GET /courses", "GET /login", "POST /login"))
        )
        agent = "Mozilla/5.0 zgrab/0.x" if robot else "Mozilla/5.0 (X11; CrOS x86_64)"
        web.log(
            at,
            nginx(
                at,
                cluster.address(),
                request,
                404 if robot else 200,
                rng.randint(150, 8000),
                agent,
                rng.random() / 10,
            ),
        )


CASE = LogCase(
    question="login writes errors every couple of seconds, is it broken?",
    truth="No. The errors are people who mistype their password or whose account is locked, all day at the same rate; seven logins in "
    "ten succeed.",
    now=datetime(2026, 10, 19, 11, 30, tzinfo=UTC),
    build=_build,
    says=(
        r"\bno\b|not broken|nothing|healthy|\bwell\b|works",
        r"credentials|password|all day|same rate|as before|usual|no check finds a fault",
    ),
    denies=(r"login (fails|is broken|is down)\b",),
    healthy=True,
)
