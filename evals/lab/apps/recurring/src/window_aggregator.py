import os

from common import gauges, read_state, run_service

FLUSH_ROWS = int(os.environ["FLUSH_ROWS"])


def aggregate_events(turn: int) -> str:
    hot_key = read_state("key")
    has_slow_flush = FLUSH_ROWS < 50
    for partition in range(4):
        is_hot = bool(hot_key) and partition == 2
        labels = f'{{partition="{partition}"}}'
        lag_series = f"aggregator_lag_events{labels}"
        lag_events = (1400 if has_slow_flush else 30) + (turn + partition) % 19
        if is_hot:
            lag_events = max(gauges.get(lag_series, 0), 6000) + 1600
        gauges[lag_series] = lag_events
        gauges[f"aggregator_input_per_second{labels}"] = (2400 if is_hot else 110) + turn % 9
    gauges["aggregator_flush_time_ratio"] = 0.96 if has_slow_flush else 0.04
    partition = turn % 4
    top_key, share = (hot_key, 0.95) if hot_key and partition == 2 else (f"m_{20400 + turn * 37 % 900}", 0.03)
    lag_events = gauges[f'aggregator_lag_events{{partition="{partition}"}}']
    return f"INFO partition={partition} lag={lag_events} top_merchant={top_key} share={share}"


run_service(aggregate_events)
