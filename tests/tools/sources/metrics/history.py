"""A week of metrics as exporters name them, written into a real Prometheus by its own promtool.

The cluster of the tests: in `shop`, `checkout-api` began to fail 42 minutes ago and is throttled, `ledger-api` is close to its
memory limit, `press` is throttled since then, `quiet-api` answers nobody; in `ml`, workers use GPUs and vLLM serves; `vault` is nobody's business.
"""

from __future__ import annotations

import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

from evals.prove.alerting import asked, free_port, program, until
from tests.fakes.small_cluster import pod_name
from tests.tools.analysis.diagnose.dump import NOW

BEGAN = NOW - timedelta(minutes=42)
GIB = 2.0**30
STEP = 30
Value = Callable[[datetime], float]
CHECKOUT = pod_name("checkout-api", 2)
LEDGER = "ledger-api-0"
WORKERS = ("embedding-worker-7bcd5f9d44-4kq2w", "embedding-worker-7bcd5f9d44-vw8zt")


def _windows() -> Iterator[datetime]:
    """Now, yesterday and a week ago, with what a rate needs before; four hours of today."""
    for back, hours in ((timedelta(days=7), 0.5), (timedelta(days=1), 0.5), (timedelta(0), 4)):
        at = NOW - back - timedelta(hours=hours)
        while at <= NOW - back:
            yield at
            at += timedelta(seconds=STEP)


def _level(value: float) -> Value:
    return lambda _: value


def _total(rate: Value) -> Value:
    """A counter of so much a second: what came in since the week began, exact where the rate changes once."""
    start = NOW - timedelta(days=8)

    def total(at: datetime) -> float:
        before = (min(at, BEGAN) - start).total_seconds()
        after = max((at - BEGAN).total_seconds(), 0)
        return before * rate(start) + after * rate(NOW)

    return total


def _began(before: float, since: float) -> Value:
    return _total(lambda at: since if at > BEGAN else before)


def _steady(rate: float) -> Value:
    return _total(_level(rate))


def series() -> dict[str, Value]:
    """Every series by its name and labels."""
    web = f'namespace="shop",pod="{CHECKOUT}",service="checkout-api",job="checkout-api"'
    quiet = 'namespace="shop",pod="quiet-api-0",service="quiet-api",job="quiet-api"'
    vault = 'namespace="vault",pod="vault-0",service="vault",job="vault"'
    box = f'namespace="shop",pod="{CHECKOUT}",container="api"'
    ledger = f'namespace="shop",pod="{LEDGER}",container="ledger"'
    found: dict[str, Value] = {
        f'http_requests_total{{{web},code="200"}}': _began(49.8, 45.5),
        f'http_requests_total{{{web},code="500"}}': _began(0.2, 4.5),
        f'http_requests_total{{{quiet},code="200"}}': _steady(0),
        f'http_requests_total{{{vault},code="200"}}': _steady(7),
        f"http_request_duration_seconds_count{{{web}}}": _steady(50),
        f"container_cpu_cfs_periods_total{{{box}}}": _steady(10),
        f"container_cpu_cfs_throttled_periods_total{{{box}}}": _steady(6),
        f"container_cpu_usage_seconds_total{{{box}}}": _steady(0.45),
        f'kube_pod_container_resource_limits{{{box},resource="cpu"}}': _level(0.5),
        f"container_memory_working_set_bytes{{{box}}}": _level(0.3 * GIB),
        f'kube_pod_container_resource_limits{{{box},resource="memory"}}': _level(GIB),
        f"container_memory_working_set_bytes{{{ledger}}}": _level(1.84 * GIB),
        f'kube_pod_container_resource_limits{{{ledger},resource="memory"}}': _level(2 * GIB),
        f"kube_pod_container_status_restarts_total{{{ledger}}}": lambda at: 5.0 if at > BEGAN else 2.0,
        'vllm:num_requests_waiting{namespace="ml",pod="llm-0",model_name="mixtral"}': _level(17),
        'vllm:generation_tokens_total{namespace="ml",pod="llm-0",model_name="mixtral"}': _steady(842),
    }
    press = 'namespace="shop",pod="press-0",container="press"'
    found[f"container_cpu_cfs_periods_total{{{press}}}"] = _steady(10)
    found[f"container_cpu_cfs_throttled_periods_total{{{press}}}"] = _began(0.1, 8)
    safe = 'namespace="vault",pod="vault-0",container="vault"'
    found[f"container_memory_working_set_bytes{{{safe}}}"] = _level(0.7 * GIB)
    found[f'kube_pod_container_resource_limits{{{safe},resource="memory"}}'] = _level(GIB)
    claim = 'namespace="shop",persistentvolumeclaim="data-ledger-0"'
    found[f"kubelet_volume_stats_used_bytes{{{claim}}}"] = _level(8.7 * GIB)
    found[f"kubelet_volume_stats_capacity_bytes{{{claim}}}"] = _level(10 * GIB)
    for bound, rate in (("0.1", 40), ("0.5", 47), ("1", 50), ("+Inf", 50)):
        found[f'http_request_duration_seconds_bucket{{{web},le="{bound}"}}'] = _steady(rate)
    for gpu, pod in enumerate(WORKERS):
        held = f'gpu="{gpu}",Hostname="gpu-a",exported_namespace="ml",exported_pod="{pod}",namespace="gpu-operator",pod="dcgm-x"'
        found[f"DCGM_FI_DEV_GPU_UTIL{{{held}}}"] = _level(90.0 + gpu * 4)
        found[f"DCGM_FI_DEV_FB_USED{{{held}}}"] = _level(30_000)
        found[f"DCGM_FI_DEV_FB_FREE{{{held}}}"] = _level(10_000)
        found[f"DCGM_FI_DEV_ECC_DBE_VOL_TOTAL{{{held}}}"] = _level(gpu * 2)
    for space, cores in (("shop", 6), ("ml", 40)):
        pod = f'namespace="{space}",pod="{space}-x",container="c",node="n1"'
        found[f"container_cpu_allocation{{{pod}}}"] = _level(cores)
        found[f"container_memory_allocation_bytes{{{pod}}}"] = _level(cores * 4 * GIB)
    found['node_cpu_hourly_cost{node="n1"}'] = _level(0.03)
    found['node_ram_hourly_cost{node="n1"}'] = _level(0.004)
    found['pool_connections{dsn="postgres://app:Kelp-Anchor-7731@db.shop:5432/orders"}'] = _level(4)
    return found


def write(home: Path, measured: dict[str, Value] | None = None) -> Path:
    """The storage folder of a Prometheus that measured all this."""
    times = list(_windows())
    families: dict[str, list[str]] = {}
    for name, value in (measured or series()).items():
        lines = families.setdefault(name.partition("{")[0], [])
        lines += [f"{name} {value(at):.6f} {at.timestamp():.0f}" for at in times if value(at) is not None]
    text = "\n".join("\n".join([f"# TYPE {family} unknown", *lines]) for family, lines in families.items())
    (home / "history.om").write_text(f"{text}\n# EOF\n")
    words = [
        "promtool",
        "tsdb",
        "create-blocks-from",
        "--max-block-duration=1000h",  # promtool reads the whole file again for each block
        "openmetrics",
        str(home / "history.om"),
        str(home / "data"),
    ]
    subprocess.run(words, check=True, capture_output=True, timeout=120)
    return home / "data"


@contextmanager
def serving(home: Path, rules: str = "", measured: dict[str, Value] | None = None) -> Iterator[str]:
    """A real Prometheus that measured all this, with alert rules; its URL."""
    storage = write(home, measured)
    (home / "rules.yml").write_text(rules)
    (home / "prometheus.yml").write_text("global: {evaluation_interval: 1s}\nrule_files: [rules.yml]\n")
    port = free_port()
    words = [
        "prometheus",
        f"--web.listen-address=127.0.0.1:{port}",
        f"--config.file={home / 'prometheus.yml'}",
        f"--storage.tsdb.path={storage}",
        "--storage.tsdb.retention.time=10y",
    ]
    url = f"http://127.0.0.1:{port}"
    with program(words, home / "log"):
        until(lambda: (asked(f"{url}/api/v1/status/buildinfo") or {}).get("status") == "success")
        until(lambda: _evaluated(asked(f"{url}/api/v1/rules") or {}))
        yield url


def _evaluated(answer: dict[str, Any]) -> bool:
    """Whether every rule was looked at once; until then no alert fires."""
    groups = answer.get("data", {}).get("groups", [])
    return answer.get("status") == "success" and all(
        rule["health"] != "unknown" for group in groups for rule in group["rules"]
    )
