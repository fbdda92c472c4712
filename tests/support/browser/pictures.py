"""Takes pictures of the real pages in Chromium, and checks each page: `python -m evals run pictures`.

Three incidents whose pods are all Ready are shown as an answer and as an incident page, on a phone and on a desk,
light and dark. So are a request, its approval page and the lists. A page fails if axe finds a violation, it is wider
than the window, a chart has no text alternative, or the browser's console has a message.
"""

from __future__ import annotations

import base64
import io
import json
import tarfile
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

import click
import httpx
from PIL import Image

from tests.fakes.changing import PEOPLE, bundle
from tests.fakes.identity_provider import running_provider
from tests.support.browser.axe import violations
from tests.support.browser.chromium import Browser, Tab, running
from tests.support.browser.served import serving
from tests.support.offer_forms import read_offer_form

ROOT = Path(__file__).parents[3]
COLOURS = 128
HEIGHT_BY_WIDTH = {1280: 800, 390: 844}
SOLO = {"approvals": {"enabled": True, "solo": True}}
LINKS = {
    "grafana": "https://grafana.example.com",
    "grafana_logs": "loki",
    "code": "https://git.example.com/infra/blob/{commit}/{path}#L{line}",
}
LAB_QUESTIONS = {
    "declines": "wisteria: 100% issuer declines. banks can't all be declining, can they",
    "rate-limit": "every merchant in sequoia is getting 429s, is somebody ddosing us",
    "broker": "cinemas-api takes 3s and then 500s, but customers do get charged. db slow?",
}
ROLLBACK = {
    "action": "rollout-undo",
    "args": {
        "cluster": "replay",
        "namespace": "ml-platform",
        "kind": "Deployment",
        "name": "feature-store",
        "revision": 1,
    },
    "reason": "Revision 2 cut the memory, and checkout has been failing since.",
}
MANUAL_PICTURES = {
    "broker-answer-1280-light": ("answer", (248, 100, 1016, 790)),
    "declines-incident-1280-dark": ("incident", (0, 0, 1264, 1200)),
    "approval-1280-light": ("approval", None),
}
"""The pictures of the manual: their name in docs/images, and the part that is kept."""
_UNDESCRIBED_CHARTS = (
    "[...document.querySelectorAll('.canvas, .map')].filter(svg => (svg.ariaLabel ?? '').length < 30).length"
)


@dataclass
class Camera:
    """Photographs pages into `folder`, and collects what is wrong with them."""

    browser: Browser
    folder: Path
    is_quick: bool
    problems: list[str] = field(default_factory=list)
    page_count: int = 0

    def photograph(self, name: str, url: str, *, has_chart: bool = False, prepare: str = "") -> None:
        """Take the whole page at each size and in each colour scheme."""
        tab = self.browser.tab()
        tab.send("Emulation.setTimezoneOverride", timezoneId="UTC")
        tab.open(url)
        if prepare:
            tab.until(prepare)
        if has_chart and not tab.script("!!document.querySelector('.plot')"):
            self.problems.append(f"{name}: no chart")
        for width, scheme in self._iter_variants():
            _resize(tab, width, HEIGHT_BY_WIDTH[width])
            tab.send(
                "Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}]
            )
            if not prepare:
                _resize(tab, width, tab.script("document.documentElement.scrollHeight"))
            label = f"{name}-{width}-{scheme}"
            self.problems += (f"{label}: {problem}" for problem in self._iter_problems(tab, width))
            picture = base64.b64decode(tab.send("Page.captureScreenshot", format="png")["data"])
            (self.folder / f"{label}.png").write_bytes(picture)
            self.page_count += 1
        self.problems += (f"{name}: {complaint}" for complaint in tab.complaints)
        self.browser.close_tabs()

    def _iter_variants(self) -> Iterator[tuple[int, str]]:
        if self.is_quick:
            return iter([(1280, "light"), (390, "dark")])
        return ((width, scheme) for width in HEIGHT_BY_WIDTH for scheme in ("light", "dark"))

    def _iter_problems(self, tab: Tab, width: int) -> Iterator[str]:
        yield from () if self.is_quick else violations(tab)
        if tab.script("document.documentElement.scrollWidth") > width:
            yield "wider than the window"
        if tab.script(_UNDESCRIBED_CHARTS):
            yield "a chart has no text alternative"


@click.command()
@click.argument("folder", required=False, type=click.Path(file_okay=False, path_type=Path))
@click.option("--quick", is_flag=True, help="Two pictures of each page, without axe.")
@click.option("--manual", is_flag=True, help="Also replace the pictures in docs/images.")
def main(folder: Path | None, quick: bool, manual: bool) -> None:
    """Write the pictures to FOLDER, by default a new temporary one."""
    folder = folder or Path(tempfile.mkdtemp(prefix="interlock-pictures-"))
    folder.mkdir(parents=True, exist_ok=True)
    with (
        tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as scratch,
        running(Path(scratch)) as browser,
    ):
        camera = Camera(browser, folder, quick)
        _photograph_approval(camera, Path(scratch))
        _photograph_lab_incidents(camera, Path(scratch))
        _photograph_fix(camera, Path(scratch))
    if manual:
        for label, (name, box) in MANUAL_PICTURES.items():
            picture = Image.open(io.BytesIO((folder / f"{label}.png").read_bytes())).convert("RGB").crop(box)
            in_few_colours(picture, 256).save(ROOT / "docs" / "images" / f"{name}.png", optimize=True)
    click.echo(
        "\n".join(
            [*camera.problems, f"{camera.page_count} pictures in {folder}, {len(camera.problems)} problems"]
        )
    )
    raise SystemExit(bool(camera.problems))


def _photograph_lab_incidents(camera: Camera, scratch: Path) -> None:
    with tarfile.open(ROOT / "evals" / "lab" / "recordings" / "real-payments-develop.tar.xz") as archive:
        archive.extractall(scratch / "lab", filter="data")
    replay = next((scratch / "lab").rglob("replay.yaml")).parent
    with serving(scratch / "lab-service", {}, replay=replay) as (url, _):
        for name, question in LAB_QUESTIONS.items():
            turn_path = _ask(url, question, f"cv_{name}")
            camera.photograph(f"{name}-answer", f"{url}/conversations/cv_{name}", has_chart=True)
            camera.photograph(f"{name}-incident", f"{url}{turn_path}/incident", has_chart=True)


def _photograph_fix(camera: Camera, scratch: Path) -> None:
    replay = ROOT / "replay" / "incidents" / "demo"
    with serving(scratch / "demo-service", SOLO, replay=replay, links=LINKS) as (url, _):
        _post(f"{url}/api/v1/alerts", json=json.loads((replay / "alert.json").read_text()))
        turn_path = _ask(url, "why does checkout-api fail?", "cv_fix")
        camera.photograph("memory-incident", f"{url}{turn_path}/incident", has_chart=True)
        open_evidence = "!!document.querySelector('#beside mark') || (window.opened ??= !document.querySelector('.brief .cite').click()) && false"
        camera.photograph("evidence", f"{url}/conversations/cv_fix", prepare=open_evidence)
        form = read_offer_form(httpx.get(f"{url}/conversations/cv_fix", trust_env=False).text)
        change_path = _post(f"{url}{turn_path}/request", data=form).headers["location"]
        camera.photograph("requested", f"{url}/conversations/cv_fix")
        camera.photograph("rehearse", url + change_path, prepare="true")
        camera.photograph("rehearsal", f"{url}{change_path}?rehearse=true")
        for name in ("incidents", "audit"):
            camera.photograph(name, f"{url}/{name}")


def _photograph_approval(camera: Camera, scratch: Path) -> None:
    """Photograph Ana's request as Bo sees it, behind a stand-in identity provider."""
    with running_provider() as provider:
        oidc = {
            "issuer": provider.issuer,
            "audience": "interlock",
            "client_id": "interlock",
            "client_secret": "s",
        }
        sections = {
            "approvals": {"enabled": True},
            "identity": {
                "oidc": oidc,
                "people": {person: list(aliases) for person, aliases in PEOPLE.items()},
            },
            "policy": {"bundle": str(bundle(scratch / "policy"))},
        }
        with (
            serving(scratch / "team-service", sections, replay=ROOT / "replay" / "incidents" / "demo") as (
                url,
                _,
            ),
            httpx.Client(base_url=url, timeout=120, trust_env=False) as ana,
        ):
            token = provider.token(sub="ana", name="Ana")
            response = ana.post(
                "/api/v1/changes", json=ROLLBACK, headers={"authorization": f"Bearer {token}"}
            )
            provider.claims = {"sub": "bo", "name": "Bo", "auth_time": int(time.time())}
            camera.photograph(
                "approval", f"{url}/changes/{response.raise_for_status().json()['id']}", prepare="true"
            )
            camera.photograph("changes", f"{url}/changes")


def _ask(url: str, question: str, conversation: str) -> str:
    """Ask in a new conversation, and return the path of the answer."""
    _post(f"{url}/api/v1/ask", json={"question": question, "conversation": conversation})
    page = httpx.get(f"{url}/conversations/{conversation}", timeout=120, trust_env=False).text
    return f"/conversations/{conversation}/" + page.partition('id="turn-')[2].partition('"')[0]


def _post(url: str, **body: dict) -> httpx.Response:
    response = httpx.post(url, timeout=120, trust_env=False, **body)
    assert not response.is_error, response.text
    return response


def _resize(tab: Tab, width: int, height: int) -> None:
    tab.send(
        "Emulation.setDeviceMetricsOverride",
        width=width,
        height=height,
        deviceScaleFactor=1,
        mobile=width < 500,
    )


def in_few_colours(picture: Image.Image, colour_count: int = COLOURS) -> Image.Image:
    """Its most frequent colours as they are, all others as the nearest of them: flat areas keep their exact colour."""
    frequent = sorted(picture.getcolors(picture.width * picture.height) or [], reverse=True)[:colour_count]
    palette = Image.new("P", (1, 1))
    palette.putpalette([part for _, colour in frequent for part in colour])  # type: ignore[union-attr]
    return picture.quantize(palette=palette, dither=Image.Dither.NONE)


if __name__ == "__main__":
    main()
