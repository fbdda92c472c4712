"""Helpers that all page routes share: response headers, form parsing and error pages."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from urllib.parse import parse_qsl, quote

from fastapi import Request
from fastapi.responses import HTMLResponse, RedirectResponse, Response

from interlock.core.errors import InterlockError, Unauthenticated
from interlock.surfaces.auth.authn import Caller
from interlock.surfaces.auth.setup import AuthSetup
from interlock.surfaces.error_responses import (
    attach_error_to_request,
    build_retry_after_header,
    get_http_status,
)
from interlock.surfaces.http.pages.html import Child
from interlock.surfaces.http.pages.layout import render_error_alert, render_page
from interlock.surfaces.http.pages.navigation import CHAT_NAV, OPERATOR_NAV_ITEMS, Site
from interlock.surfaces.http.pages.style import STATIC_PAGE_HEADERS

Form = Mapping[str, str]
_FORM_CONTENT_TYPE = "application/x-www-form-urlencoded"


def build_html_response(
    page_html: str, status: int = 200, headers: Mapping[str, str] = STATIC_PAGE_HEADERS
) -> Response:
    """Build an HTML response, by default with the standard page headers."""
    return HTMLResponse(page_html, status, headers=headers)


async def read_form(request: Request) -> Form:
    """Read the fields of a URL-encoded form. Return no fields if the body is not a valid form."""
    if request.headers.get("content-type", "").partition(";")[0].strip().lower() != _FORM_CONTENT_TYPE:
        return {}
    try:
        text = (await request.body()).decode()
        return dict(parse_qsl(text, keep_blank_values=True, max_num_fields=10))
    except ValueError:
        return {}


def render_error_page(message: str, hint: str | None, *extra_children: Child, site: Site) -> str:
    """Render a page that shows an error message and its hint."""
    return render_page(
        "This did not work", render_error_alert(message, hint), *extra_children, site=site, viewer_id=None
    )


def personalize_site_navigation(caller: Caller, auth: AuthSetup, site: Site) -> Site:
    """Return the site as one caller sees it, with the navigation entries that they may open and a sign-out
    button if they have a session.
    """
    operator_items = (
        OPERATOR_NAV_ITEMS if CHAT_NAV in site.nav_items and auth.roles.is_operator(caller) else ()
    )
    return replace(
        site,
        nav_items=(*site.nav_items, *operator_items),
        can_sign_out=caller.principal.surface == "web",
        names=auth.load_names(),
    )


def build_error_page_response(
    error: InterlockError, request: Request, auth: AuthSetup, site: Site, *extra_children: Child
) -> Response:
    """Build the response that shows an error page.

    A GET request from a user who is not signed in is redirected to the login instead, if browsers can sign
    in.
    """
    attach_error_to_request(request, error)
    if isinstance(error, Unauthenticated) and auth.has_browser_sign_in and request.method == "GET":
        return RedirectResponse(f"/login?back={quote(request.url.path)}", 303)
    return build_html_response(
        render_error_page(error.message, error.hint, *extra_children, site=site),
        get_http_status(error),
        {**STATIC_PAGE_HEADERS, **build_retry_after_header(error)},
    )
