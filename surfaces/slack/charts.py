"""Draws an answer's chart as Slack's chart block, or as text where that block cannot show it.

The block needs a value for every label, and no data is not zero, so a chart with gaps is drawn as text. The block
has no marks, so a footnote lists them. See https://docs.slack.dev/reference/block-kit/blocks/data-visualization-block
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import timedelta
from math import isfinite

from pydantic import JsonValue

from interlock.agent.answers.charts.model import Chart, ChartSeries
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.surfaces.slack.blocks import build_footnote_block, build_preformatted_block
from interlock.surfaces.slack.rich_text import Block
from interlock.surfaces.text_chart import format_mark_legend, render_text_chart

_MAX_POINTS, _MAX_SERIES, _MAX_TITLE_LENGTH, _MAX_NAME_LENGTH = 20, 12, 50, 20
_TEXT_CHART_WIDTH, _MAX_FOOTNOTE_LINE_LENGTH = 56, 200
_FALLBACK_KEY = "fallback"
"""Holds the text chart inside a chart block. Slack does not know it, so `list_message_variants` removes it."""
_AXIS_BY_UNIT = {"ratio": ("%", 100.0), "bytes": ("MiB", 2.0**-20), "seconds": ("ms", 1000.0)}


def build_chart_blocks(chart: Chart) -> list[Block]:
    """Build the blocks of a chart. Post the message through `list_message_variants`."""
    text_rows = render_text_chart(chart, _TEXT_CHART_WIDTH)
    if not text_rows:
        return []
    text_block = build_preformatted_block("\n".join(text_rows))
    chart_block = _build_native_block(chart.downsample(_MAX_POINTS))
    if chart_block is None:
        return [text_block]
    citation = f"[{', '.join(chart.evidence)}] " if chart.evidence else ""
    lines = [citation + (chart.summary or chart.title), *format_mark_legend(chart)]
    footnote = "\n".join(shorten_with_ellipsis(line, _MAX_FOOTNOTE_LINE_LENGTH) for line in lines)
    return [{**chart_block, _FALLBACK_KEY: text_block}, build_footnote_block(footnote)]


def list_message_variants(content: Mapping[str, JsonValue]) -> list[Mapping[str, JsonValue]]:
    """Return the messages to try in order: with the chart block, if there is one, and then with the text chart."""
    raw_blocks = content.get("blocks")
    if not isinstance(raw_blocks, list):
        return [content]
    blocks = [block for block in raw_blocks if isinstance(block, dict)]
    if not any(_FALLBACK_KEY in block for block in blocks):
        return [content]
    native_blocks: list[JsonValue] = [
        {key: value for key, value in block.items() if key != _FALLBACK_KEY} for block in blocks
    ]
    text_blocks: list[JsonValue] = [block.get(_FALLBACK_KEY, block) for block in blocks]
    return [{**content, "blocks": native_blocks}, {**content, "blocks": text_blocks}]


def _build_native_block(chart: Chart) -> Block | None:
    """Return None if the chart has too many series or a gap. Steps without any data at either end are dropped."""
    indexes = [
        index
        for index in range(chart.point_count)
        if any(series.values[index] is not None for series in chart.series)
    ]
    all_series = list(chart.series)
    if chart.limit is not None:
        all_series.append(ChartSeries(name="limit", values=(chart.limit,) * chart.point_count))
    if not indexes or len(all_series) > _MAX_SERIES:
        return None
    steps = range(indexes[0], indexes[-1] + 1)
    labels = [_format_time_label(chart, index) for index in steps]
    axis_label, factor = _AXIS_BY_UNIT.get(chart.unit, (chart.unit, 1.0))
    series_fields: list[JsonValue] = []
    for name, series in zip(_shorten_series_names(all_series), all_series, strict=True):
        points: list[JsonValue] = []
        for label, index in zip(labels, steps, strict=True):
            value = series.values[index]
            if value is None or not isfinite(value):
                return None
            points.append({"label": label, "value": float(f"{value * factor:.6g}")})
        series_fields.append({"name": name, "data": points})
    axes: Block = {"categories": [*labels], "x_label": "UTC"}
    if chart.kind == "bars":
        axes["y_label"] = f"per {chart.step_seconds} s"
    elif axis_label:
        axes["y_label"] = axis_label
    return {
        "type": "data_visualization",
        "title": _shorten_label(chart.title, _MAX_TITLE_LENGTH),
        "chart": {
            "type": "bar" if chart.kind == "bars" else "line",
            "series": series_fields,
            "axis_config": axes,
        },
    }


def _format_time_label(chart: Chart, index: int) -> str:
    time_format = "%H:%M:%S" if chart.step_seconds < 60 else "%H:%M"
    if chart.end - chart.start >= timedelta(hours=20):
        time_format = f"%d %b {time_format}"
    return chart.get_time(index).strftime(time_format)


def _shorten_series_names(all_series: Sequence[ChartSeries]) -> list[str]:
    """Return unique names. Names that would collide, such as those of pods, are numbered and keep their ends."""
    names = [_shorten_label(series.name, _MAX_NAME_LENGTH) for series in all_series]
    if len(set(names)) == len(names):
        return names
    return [
        f"{number} {escape_invisible_chars(series.name, multiline=False)[3 - _MAX_NAME_LENGTH :]}"
        for number, series in enumerate(all_series, 1)
    ]


def _shorten_label(text: str, max_length: int) -> str:
    return shorten_with_ellipsis(escape_invisible_chars(text, multiline=False), max_length) or "…"
