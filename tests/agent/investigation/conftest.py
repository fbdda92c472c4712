"""A small cluster for the reads of live sources."""

from tests.support.live_sources import cluster_url  # noqa: F401
