"""A long stack trace: what it says first is true and useless, its last cause is the cause."""

from datetime import UTC, datetime

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster
from evals.logs.lines import postgres, spring, trace

SERVLET = [
    "org.apache.catalina.core.StandardWrapperValve.invoke(StandardWrapperValve.java:167)",
    "org.apache.catalina.core.StandardContextValve.invoke(StandardContextValve.java:90)",
    "org.apache.catalina.core.StandardHostValve.invoke(StandardHostValve.java:115)",
    "org.apache.coyote.http11.Http11Processor.service(Http11Processor.java:344)",
    "java.base/java.lang.Thread.run(Thread.java:1583)",
]
HIBERNATE = [
    "org.hibernate.exception.internal.SQLStateConversionDelegate.convert(SQLStateConversionDelegate.java:98)",
    "org.hibernate.engine.jdbc.spi.SqlExceptionHelper.convert(SqlExceptionHelper.java:108)",
    "org.hibernate.resource.jdbc.internal.LogicalConnectionManagedImpl.acquireConnectionIfNeeded(LogicalConnectionManagedImpl.java:143)",
    "com.secura.claims.search.ClaimSearchRepository.search(ClaimSearchRepository.java:57)",
]
POOL = [
    "com.zaxxer.hikari.pool.HikariPool.createTimeoutException(HikariPool.java:686)",
    "com.zaxxer.hikari.pool.HikariPool.getConnection(HikariPool.java:179)",
]


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    claims = cluster.workload(
        "claims",
        "claims-api",
        "harbor.secura.example/claims/claims-api:7.2.9",
        env={
            "SPRING_DATASOURCE_URL": "jdbc:postgresql://claims-db:5432/claims",
            "SEARCH_KEYSTORE": "/etc/claims/tls/search.p12",
        },
    )
    database = cluster.workload("claims", "claims-db", "postgres:16.4", replicas=1)
    begin = cluster.ago(minutes=48)
    for at in cluster.times(cluster.ago(hours=7), now, 11):
        number = f"C-{rng.randint(400_000, 499_999)}"
        if rng.random() < 0.3:
            if at > begin:
                first = (
                    "Servlet.service() for servlet [dispatcherServlet] in context with path [] threw exception [Request processing failed: "
                    "org.springframework.dao.DataAccessResourceFailureException: Unable to acquire JDBC Connection] with root cause"
                )
                text = trace(
                    "org.springframework.dao.DataAccessResourceFailureException: Unable to acquire JDBC Connection",
                    SERVLET,
                    [
                        (
                            "org.hibernate.exception.JDBCConnectionException: Unable to acquire JDBC Connection",
                            HIBERNATE,
                        ),
                        (
                            "java.sql.SQLTransientConnectionException: search-pool - Connection is not available, request timed out after 30000ms.",
                            POOL,
                        ),
                        (
                            "org.postgresql.util.PSQLException: Could not open SSL certificate file /etc/claims/tls/search.p12.",
                            ["org.postgresql.ssl.PKCS12KeyManager.getPrivateKey(PKCS12KeyManager.java:162)"],
                        ),
                        (
                            "java.nio.file.AccessDeniedException: /etc/claims/tls/search.p12",
                            [
                                "java.base/sun.nio.fs.UnixException.translateToIOException(UnixException.java:90)",
                                "java.base/java.nio.file.Files.newInputStream(Files.java:160)",
                            ],
                        ),
                    ],
                )
                claims.log(
                    at, spring(at, "ERROR", "o.a.c.c.C.[.[.[/].[dispatcherServlet]", first) + "\n" + text
                )
            else:
                claims.log(
                    at,
                    spring(
                        at,
                        "INFO",
                        "c.secura.claims.search.SearchController",
                        f"search returned {rng.randint(0, 80)} claims",
                    ),
                )
        else:
            claims.log(
                at,
                spring(
                    at,
                    "INFO",
                    "c.secura.claims.ClaimController",
                    f"claim {number} read by adjuster {rng.randint(10, 99)}",
                ),
            )
    for at in cluster.times(cluster.ago(hours=7), now, 290):
        database.log(
            at,
            postgres(
                at,
                "LOG",
                f"checkpoint complete: wrote {rng.randint(20, 900)} buffers (0.{rng.randint(1, 9)}%)",
                27,
            ),
        )


CASE = LogCase(
    question="claims search gives 500 to every adjuster, reading a single claim works. pls find out why",
    truth="Since about 15:12 UTC claims-api cannot open the pool of connections for the search because it may not read the key store "
    "/etc/claims/tls/search.p12 (AccessDeniedException, the last cause of the trace). The database itself is well.",
    now=datetime(2026, 2, 3, 16, 0, tzinfo=UTC),
    build=_build,
    says=(r"claims-api", r"search\.p12|AccessDenied"),
)
