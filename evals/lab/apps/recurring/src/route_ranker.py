import os

from common import gauges, run_service

EXPLAIN_RATE = float(os.environ["EXPLAIN_RATE"])
HIT_RATIO = min(0.97, int(os.environ["CACHE_ENTRIES"]) / 40000)


def rank_routes(turn: int) -> str:
    stage_times = {
        "features": round(520 * (1 - HIT_RATIO)),
        "predict": 21 + turn % 6,
        "explain": round(500 * EXPLAIN_RATE),
    }
    for stage, duration_ms in stage_times.items():
        gauges[f'ranker_stage_ms{{stage="{stage}"}}'] = duration_ms
    latency_ms = sum(stage_times.values())
    gauges["ranker_latency_ms"] = latency_ms
    gauges["ranker_cache_hit_ratio"] = HIT_RATIO
    level = "WARN" if latency_ms > 300 else "INFO"
    return f"{level} ranked={90 + turn % 12} mean_ms={latency_ms} budget_ms=300"


run_service(rank_routes)
