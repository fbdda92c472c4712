"""Helpers that all page routes share: response headers, form parsing and the navigation."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Annotated
from urllib.parse import parse_qsl

from fastapi import Depends, Request
from fastapi.responses import HTMLResponse, Response

from interlock.surfaces.auth.authn import Caller
from interlock.surfaces.auth.setup import AuthSetup
from interlock.surfaces.http.pages.navigation import CHAT_NAV, OPERATOR_NAV_ITEMS, Site
from interlock.surfaces.http.pages.style import STATIC_PAGE_HEADERS

Form = Mapping[str, str]
FORM_SCOPE_KEY = "interlock.form"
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
        form = dict(parse_qsl(text, keep_blank_values=True, max_num_fields=10))
    except ValueError:
        return {}
    request.scope[FORM_SCOPE_KEY] = form  # An error page gives back what was typed.
    return form


PostedForm = Annotated[Form, Depends(read_form)]
"""The form as an argument of a route. Such a route can be a plain function, which FastAPI runs in a thread."""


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
