"""One replica of six is broken: its scratch folder became read-only, so one upload in six fails and the next one works."""

from datetime import UTC, datetime

from evals.logs.case import LogCase
from evals.logs.cluster import RecordedCluster
from evals.logs.lines import glog, nginx


def _build(cluster: RecordedCluster) -> None:
    rng, now = cluster.random, cluster.now
    uploads = cluster.workload("media", "upload-api", "gcr.example/pixelnest/upload-api:1.58.0", replicas=6)
    edge = cluster.workload("media", "edge-proxy", "nginx:1.27.2")
    albums = cluster.workload("media", "albums", "gcr.example/pixelnest/albums:0.17.5")
    begin, broken = cluster.ago(hours=1, minutes=23), uploads.pods[3]
    for at in cluster.times(cluster.ago(hours=8), now, 9):
        pod, size, name = rng.choice(uploads.pods), rng.randint(90_000, 9_000_000), cluster.hexadecimal(10)
        if at > begin and pod == broken:
            uploads.log(
                at, glog(at, "E", "spool.cc:144", f"open /scratch/{name}.part: Read-only file system"), pod
            )
            uploads.log(
                at,
                glog(at, "E", "upload.cc:91", f"upload {name} failed: INTERNAL: cannot spool {size} bytes"),
                pod,
            )
            status = 500
        else:
            uploads.log(
                at,
                glog(
                    at,
                    "I",
                    "upload.cc:117",
                    f"upload {name} stored, {size} bytes in {rng.randint(40, 900)} ms",
                ),
                pod,
            )
            status = 201
        request = f"POST /v1/photos/{name}"
        edge.log(
            at,
            nginx(
                at,
                cluster.address(),
                request,
                status,
                rng.randint(80, 300),
                "PixelNest/9.1 (Android 16)",
                rng.random(),
            ),
        )
    for at in cluster.times(cluster.ago(hours=8), now, 25):
        albums.log(
            at,
            glog(at, "I", "albums.cc:52", f"album {cluster.hexadecimal(6)} has {rng.randint(1, 400)} photos"),
        )


CASE = LogCase(
    question="some uploads fail, on retry they mostly work. what is that",
    truth="Only one of the six pods of upload-api is broken: since about 19:52 UTC its /scratch is read-only ('Read-only file system'), so "
    "about one upload in six fails. Delete that pod, and look at the disk of its node.",
    now=datetime(2026, 8, 1, 21, 15, tzinfo=UTC),
    build=_build,
    says=(r"upload-api", r"read-only"),
)
