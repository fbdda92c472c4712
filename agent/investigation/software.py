"""Recognizes software names that users write instead of a workload name, as in `which postgres version` or
`is rabbit down`.
"""

from __future__ import annotations

import re

from interlock.core.formats.image_names import split_image_name

_SOFTWARE_NAME_GROUPS = (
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
_IMAGE_PATTERN_BY_SOFTWARE = {
    name: re.compile(rf"(?:^|[_-])(?:{names})(?:$|[_-])")
    for names in _SOFTWARE_NAME_GROUPS
    for name in names.split("|")
}
_COMPANION_IMAGE_PATTERN = re.compile(r"export|operator|backup|proxy|client|migrat|init|sync")
"""Matches companion images, such as exporters and operators.

They run next to the software but are not the software itself.
"""


def is_image_of_software(word: str, image: str) -> bool:
    """Return whether an image runs the software that `word` names. The registry and the tag are ignored."""
    pattern = _IMAGE_PATTERN_BY_SOFTWARE.get(word)
    name = split_image_name(image).base_name
    return (
        pattern is not None and pattern.search(name) is not None and not _COMPANION_IMAGE_PATTERN.search(name)
    )


def is_software_name(word: str) -> bool:
    """Return whether a word is the name of widely used software."""
    return word in _IMAGE_PATTERN_BY_SOFTWARE
