"""Draws a page and messages of Slack's stand-in as a phone shows them."""

from __future__ import annotations

import base64
import io
from html import escape
from pathlib import Path
from typing import Any

from PIL import Image

from evals.lab.fixes.team import Message

PHONE_WIDTH = 390
_SCALE = 1.5
_STYLE = """
body { margin: 0; background: #eef1f5; font: 16px/1.45 system-ui, sans-serif; color: #1d1c1d }
.message { padding: 12px 16px }
.message p { margin: 2px 0 8px; white-space: pre-wrap; overflow-wrap: anywhere }
.message small { color: #616061; margin-left: 6px }
button { font: 600 13px system-ui, sans-serif; padding: 5px 10px; margin: 0 6px 6px 0; border: 1px solid #b5b5b6; border-radius: 4px; background: white }
.primary { background: #007a5a; border-color: #007a5a; color: white }
"""


def save_phone_picture(browser: Any, tab: Any, messages: list[Message], path: Path) -> None:  # noqa: ANN401
    """Draw the page of a tab and messages of the stand-in side by side, each 390 pixels wide."""
    images = [_capture_at_phone_width(tab)]
    message_tab = browser.tab()
    frame = message_tab.send("Page.getFrameTree")["frameTree"]["frame"]["id"]
    for message in messages:
        html = f'<!doctype html><style>{_STYLE}</style><div class="message">{"".join(map(_block, message["blocks"]))}</div>'
        message_tab.send("Page.setDocumentContent", frameId=frame, html=html)
        images.append(_capture_at_phone_width(message_tab))
    column_width = images[0].width + 20
    picture = Image.new("RGB", (column_width * len(images), max(image.height for image in images)), "grey")
    for index, image in enumerate(images):
        picture.paste(image, (index * column_width, 0))
    picture.save(path)


def _capture_at_phone_width(tab: Any) -> Image.Image:  # noqa: ANN401
    _resize(tab, PHONE_WIDTH, 844)
    _resize(tab, PHONE_WIDTH, tab.script("document.documentElement.scrollHeight"))
    return Image.open(io.BytesIO(base64.b64decode(tab.send("Page.captureScreenshot", format="png")["data"])))


def _resize(tab: Any, width: int, height: int) -> None:  # noqa: ANN401
    tab.send("Emulation.setScrollbarsHidden", hidden=True)
    tab.send(
        "Emulation.setDeviceMetricsOverride",
        width=width,
        height=height,
        deviceScaleFactor=_SCALE,
        mobile=False,
    )


def _render_control(element: Message) -> str:
    label = (element.get("text") or element["placeholder"])["text"]
    if not label.isascii():  # the thumbs need a font that Debian's Chromium lacks
        return ""
    return f'<button class="{element.get("style", "")}">{escape(label)}</button>'


def _block(block: Message) -> str:
    if block["type"] == "actions":
        return "".join(map(_render_control, block["elements"]))
    if block["type"] == "context":
        return f"<p><small>{escape(block['elements'][0]['text'])}</small></p>"
    if block["type"] == "data_visualization":
        return f"<p><small>Chart: {escape(block['title'])}</small></p>"
    pieces = (piece for section in block["elements"] for piece in section["elements"])
    text = "".join(f"<b>{escape(e['text'])}</b>" if e.get("style") else escape(e["text"]) for e in pieces)
    return f"<p>{text}</p>"
