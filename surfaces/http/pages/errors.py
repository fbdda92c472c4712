"""Middleware that turns every error on the way to a page into a page: the cause, what was typed, and links onward.

A route only raises. Errors of the router, the sign-in and the other middleware take the same way.
The interfaces for programs keep their JSON, and so does a page's script.
"""

from __future__ import annotations

import json
from http import HTTPStatus
from urllib.parse import quote, urlsplit

from fastapi import Request
from fastapi.responses import RedirectResponse, Response
from starlette.concurrency import run_in_threadpool
from starlette.datastructures import Headers, MutableHeaders

from interlock.core.errors import PolicyDenied
from interlock.core.text.wording import capitalize_sentence
from interlock.surfaces.auth.authn import CALLER_SCOPE_KEY
from interlock.surfaces.auth.login import RETURN_PATH_SCOPE_KEY, sanitize_return_path
from interlock.surfaces.auth.security_middleware import (
    METRICS_PATH,
    PROBE_PATHS,
    App,
    Message,
    Receive,
    Scope,
    Send,
)
from interlock.surfaces.auth.setup import AuthSetup
from interlock.surfaces.error_responses import FAILURE_SCOPE_KEY
from interlock.surfaces.http.pages.html import Html, join_html, render_tag
from interlock.surfaces.http.pages.layout import omit_command_hint, render_error_alert, render_page
from interlock.surfaces.http.pages.navigation import Site
from interlock.surfaces.http.pages.responses import (
    FORM_SCOPE_KEY,
    build_html_response,
    personalize_site_navigation,
)
from interlock.surfaces.http.pages.style import TIMES_SCRIPT_HEADERS

_PROGRAM_PATHS = ("/api/", "/mcp", "/slack/", "/.well-known/", "/logout", METRICS_PATH, *PROBE_PATHS)
_TYPED_FIELDS = ("question", "reason", "text")
_TITLE_BY_STATUS = {
    401: "Please sign in",
    403: "You may not do this",
    404: "Not found",
    503: "Not available now",
}
_SIGN_IN_TEXT = "You are not signed in, or your session has ended."


class ErrorPages:
    """ASGI middleware. It wraps the security middleware, whose refusals become pages too."""

    def __init__(self, app: App, auth: AuthSetup, site: Site) -> None:
        self._app = app
        self._auth = auth
        self._site = site

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        error_start: Message = {}

        async def send_errors_as_pages(message: Message) -> None:
            if _starts_json_error(message) and _expects_page(Request(scope)):
                error_start.update(message)
            elif error_start:
                error_body = json.loads(message["body"] or "{}")
                response = await run_in_threadpool(
                    self._build_response, Request(scope), error_start["status"], error_body
                )
                _copy_missing_headers(error_start, response.headers)
                await response(scope, receive, send)
            else:
                await send(message)

        await self._app(scope, receive, send_errors_as_pages)

    def _build_response(self, request: Request, status: int, error_body: dict[str, str]) -> Response:
        site, viewer_id = self._site, None
        if caller := request.scope.get(CALLER_SCOPE_KEY):
            site = personalize_site_navigation(caller, self._auth, site)
            viewer_id = caller.principal.id
        message, hint = error_body.get("error", ""), omit_command_hint(error_body.get("hint"))
        if isinstance(error := request.scope.get(FAILURE_SCOPE_KEY), PolicyDenied):
            message = error.plain_message
        needs_sign_in = status == HTTPStatus.UNAUTHORIZED and self._auth.has_browser_sign_in
        return_path = _find_return_path(request, status)
        sign_in_url = f"/login?back={quote(return_path or site.nav_items[0].path)}"
        is_in_sign_in = request.url.path.startswith("/login/")
        if needs_sign_in and not is_in_sign_in:
            if request.method == "GET":
                return RedirectResponse(sign_in_url, 303)
            message, hint = _SIGN_IN_TEXT, ""
        links = {
            place.path: place.name for place in site.nav_items if request.url.path.startswith(place.path)
        }
        if needs_sign_in or is_in_sign_in:
            links = {sign_in_url: "Sign in and continue", **links}
        elif return_path:
            links = {**links, return_path: "Try again" if request.method == "GET" else "Go back"}
        markup = render_page(
            _TITLE_BY_STATUS.get(status, "This did not work"),
            render_error_alert(
                capitalize_sentence(site.names.replace_ids(message)), site.names.replace_ids(hint)
            ),
            render_tag("p", f"Rule: {error.rule}", class_="soft")
            if isinstance(error, PolicyDenied)
            else None,
            _render_typed_text(request),
            _render_links(links or {site.nav_items[0].path: site.nav_items[0].name}),
            site=site,
            viewer_id=viewer_id,
            include_time_script=True,
            main_class="narrow",
        )
        return build_html_response(markup, status, TIMES_SCRIPT_HEADERS)


def _starts_json_error(message: Message) -> bool:
    return (
        message["type"] == "http.response.start"
        and message["status"] >= HTTPStatus.BAD_REQUEST
        and Headers(raw=message["headers"]).get("content-type") == "application/json"
    )


def _expects_page(request: Request) -> bool:
    if request.url.path.startswith(_PROGRAM_PATHS) or request.headers.get("sec-fetch-dest") == "empty":
        return False
    return "text/html" in request.headers.get("accept", "") or "route" in request.scope


def _copy_missing_headers(start_message: Message, headers: MutableHeaders) -> None:
    for name, value in Headers(raw=start_message["headers"]).items():
        if not name.startswith("content-"):
            headers.setdefault(name, value)


def _find_return_path(request: Request, status: int) -> str:
    """Return the page on which the person can go on: the form's, or the requested one if it may work next time."""
    if request.url.path.startswith("/login/"):
        return str(request.scope.get(RETURN_PATH_SCOPE_KEY, ""))
    if request.method == "GET":
        may_work_later = status in (401, 429) or status >= HTTPStatus.INTERNAL_SERVER_ERROR
        address = str(request.url) if may_work_later else ""
    else:
        address = request.headers.get("referer", "")
    try:
        url = urlsplit(address)
    except ValueError:
        return ""
    path = f"{url.path}?{url.query}".removesuffix("?")
    return sanitize_return_path(path) if url.netloc == request.url.netloc else ""


def _render_typed_text(request: Request) -> Html:
    """Show the text of the failed form. `times.js` puts it back when this tab shows that form again."""
    form = request.scope.get(FORM_SCOPE_KEY, {})
    return join_html(
        render_tag("label", "What you typed is kept", for_=name)
        + render_tag("textarea", form[name], id=name, rows="4", readonly=True, data_for=request.url.path)
        for name in _TYPED_FIELDS
        if form.get(name)
    )


def _render_links(label_by_url: dict[str, str]) -> Html:
    links = (render_tag("a", label, href=url, class_="button") for url, label in label_by_url.items())
    return render_tag("p", *links, class_="onward")
