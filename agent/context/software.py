"""Software that people name in the place of the workload that runs it: `which postgres version`, `is rabbit down`."""

from __future__ import annotations

import re

_KNOWN = (
    "postgres|postgresql|pg|psql|timescaledb",
    "mysql|mariadb",
    "mongo|mongodb",
    "redis|valkey|keydb",
    "memcached|memcache",
    "rabbitmq|rabbit",
    "kafka|redpanda",
    "nats",
    "mqtt|mosquitto|emqx|vernemq",
    "elasticsearch|elastic|opensearch",
    "clickhouse",
    "cassandra|scylla|scylladb",
    "influxdb|influx",
    "keycloak",
    "nginx",
    "traefik",
    "envoy",
    "haproxy",
    "minio",
    "vault",
    "grafana",
    "prometheus",
    "qdrant|weaviate|milvus|chroma",
    "vllm|triton|kserve",
    "mlflow",
    "airflow",
    "zookeeper",
    "etcd",
)
_ALIKE = {
    name: re.compile(rf"(?:^|[_-])(?:{names})(?:$|[_-])") for names in _KNOWN for name in names.split("|")
}
_BESIDE = re.compile(r"export|operator|backup|proxy|client|migrat|init|sync")
"""What runs beside such software and is none."""


def runs(word: str, image: str) -> bool:
    """Whether an image is of the software that a word names; its registry and tag do not count."""
    known = _ALIKE.get(word)
    name = image.partition("@")[0].rpartition("/")[2].partition(":")[0]
    return known is not None and known.search(name) is not None and not _BESIDE.search(name)


def is_software(word: str) -> bool:
    """Whether a word names software that many run."""
    return word in _ALIKE
