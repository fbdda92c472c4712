"""The Redis task. Its login needs `+config|get +config|set`."""

from __future__ import annotations

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

from interlock.approvals.tasks.programs import TaskFailed, format_undo_line, get_parameter

# The template lists these too. Repeating them here stops a Job that bypassed the gate from setting `dir`.
LISTED_SETTINGS = (
    "maxmemory", "maxmemory-policy", "maxclients", "timeout", "tcp-keepalive", "hz", "activedefrag",
    "lazyfree-lazy-eviction", "slowlog-log-slower-than", "stop-writes-on-bgsave-error", "min-replicas-to-write",
)  # fmt: skip


def set_config(url: str) -> str:
    """Change one setting and read it back."""
    setting = get_parameter("setting")
    if setting not in LISTED_SETTINGS:
        raise TaskFailed(f"{setting} is not a listed setting")
    with redis.Redis.from_url(
        url, decode_responses=True, socket_timeout=20, retry=Retry(NoBackoff(), 0)
    ) as client:
        old_value = _read_setting(client, setting)
        client.config_set(setting, get_parameter("value"))
        new_value = _read_setting(client, setting)
    if new_value == old_value:
        raise TaskFailed(f"{setting} was already {old_value}, so nothing was changed")
    return f"changed {setting} from {old_value} to {new_value}\n{format_undo_line(value=old_value)}"


def _read_setting(client: redis.Redis, setting: str) -> str:
    try:
        return str(client.config_get(setting)[setting])
    except redis.ResponseError as error:
        if "unknown command" not in str(error):
            raise
        raise TaskFailed(
            "this server has no CONFIG command, so nothing was changed; on ElastiCache, edit its parameter group"
        ) from None
