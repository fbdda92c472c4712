"""A schedule comes with the time zone in which it runs."""

from __future__ import annotations

from interlock.core.clusters.objects import KubeObject
from interlock.tools.sources.kubernetes.attributes import extract_object_attributes
from tests.fakes.replays import NOW


def test_a_cron_job_states_its_time_zone(make_object):
    cron_job = make_object(
        "CronJob", "nightly", "shop", spec={"schedule": "0 3 * * *", "timeZone": "Asia/Tokyo"}
    )
    attributes = extract_object_attributes(KubeObject(cron_job, "cronjobs.batch"), NOW)
    assert (attributes["schedule"], attributes["time zone"]) == ("0 3 * * *", "Asia/Tokyo")
