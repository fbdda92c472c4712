"""Pages for signing in with a token from `identity.tokens`, and for signing out.

The token is sent in the form body, never in a URL. A token session can read and ask questions. It can never
decide on a change.
"""

from __future__ import annotations

from fastapi import APIRouter, Request
from fastapi.responses import RedirectResponse, Response

from interlock.core.identity.supplied_tokens import find_token
from interlock.surfaces.auth.login import sanitize_return_path
from interlock.surfaces.auth.sessions import SESSION_COOKIE
from interlock.surfaces.auth.setup import AuthSetup
from interlock.surfaces.http.pages.html import Child, render_tag
from interlock.surfaces.http.pages.layout import render_backticks_as_code, render_error_alert, render_page
from interlock.surfaces.http.pages.navigation import SIGN_OUT_PATH, Site
from interlock.surfaces.http.pages.responses import PostedForm, build_html_response

TOKEN_LOGIN_PATH = "/login/token"  # noqa: S105 - a path
_TOKEN_LOCATION_HINT = (
    "It is in the Secret of this installation, or in what `interlock serve --new-token` printed."  # noqa: S105 - not a credential
)


class SignInPages:
    """The sign-in and sign-out pages."""

    def __init__(self, auth: AuthSetup, site: Site) -> None:
        self._auth = auth
        self._site = Site(site.nav_items[:1], site.recording_label)

    def build_router(self) -> APIRouter:
        """Build the sign-in and sign-out routes.

        Without an identity provider, `/login` also shows the token form.
        """
        router = APIRouter(include_in_schema=False)
        if self._auth.person_tokens:
            for path in (TOKEN_LOGIN_PATH,) if self._auth.login_router else (TOKEN_LOGIN_PATH, "/login"):
                router.add_api_route(path, self.show_token_form, methods=["GET"])
            router.add_api_route(TOKEN_LOGIN_PATH, self.sign_in, methods=["POST"])
        if self._auth.has_browser_sign_in:
            router.add_api_route(SIGN_OUT_PATH, self.sign_out, methods=["POST"])
            router.add_api_route("/logout", self.sign_out_without_page, methods=["POST"])
        return router

    async def show_token_form(self, back: str = "/") -> Response:
        """Show the form into which the user pastes a token."""
        return build_html_response(self._render_token_form(back))

    def sign_in(self, form: PostedForm) -> Response:
        """Start a browser session if the form contains a person's token.

        Respond with 401 for an unknown token.
        """
        auth = self._auth
        back, token = form.get("back", "/"), find_token(auth.person_tokens, form.get("token", "").strip())
        if token is None:
            auth.signins.record_failure("token", "this token is not known")
            return build_html_response(
                self._render_token_form(
                    back, render_error_alert("This token signs nobody in.", _TOKEN_LOCATION_HINT)
                ),
                401,
            )
        auth.signins.record_success(token.principal.id, method="token", acr="")
        response = RedirectResponse(sanitize_return_path(back), 303)
        response.set_cookie(
            SESSION_COOKIE,
            auth.sessions.create_token_cookie(token),
            max_age=int(auth.sessions.lifetime.total_seconds()),
            secure=auth.uses_https,
            httponly=True,
            samesite="lax",
        )
        return response

    def sign_out_without_page(self, request: Request) -> Response:
        return self._end_sessions(request, Response(status_code=204))

    def sign_out(self, request: Request) -> Response:
        """End the person's sessions in every browser, and in both services.

        It does not redirect, because the next page would sign the user in again.
        """
        provider_note = (
            "You are still signed in at your identity provider." if self._auth.login_router else None
        )
        sign_in_link = render_tag(
            "a", "Sign in again", href=f"/login?back={self._site.nav_items[0].path}", class_="button"
        )
        response = build_html_response(
            render_page(
                "You are signed out",
                render_tag("p", provider_note),
                render_tag("p", sign_in_link),
                site=self._site,
                viewer_id=None,
            )
        )
        return self._end_sessions(request, response)

    def _end_sessions(self, request: Request, response: Response) -> Response:
        """If the database is down, this raises and keeps the cookie, so that the person can try again."""
        auth = self._auth
        if principal_id := auth.sessions.end_sessions(
            request.cookies.get(SESSION_COOKIE, ""), auth.supplied_tokens
        ):
            auth.signins.record_sign_out(auth.people.get_canonical_id(principal_id))
        response.delete_cookie(SESSION_COOKIE, path="/")
        return response

    def _render_token_form(self, back: str, problem: Child = None) -> str:
        token_input = render_tag(
            "input",
            id="token",
            name="token",
            type="password",
            required=True,
            autocomplete="off",
            autofocus=True,
        )
        form = render_tag(
            "form",
            render_tag("input", type="hidden", name="back", value=sanitize_return_path(back)),
            render_tag("p", render_tag("label", "Token", for_="token"), token_input),
            render_tag("p", render_tag("button", "Sign in", type="submit")),
            method="post",
            action=TOKEN_LOGIN_PATH,
            class_="sign-in",
        )
        hint = problem or render_tag("p", render_backticks_as_code(_TOKEN_LOCATION_HINT), class_="soft")
        return render_page("Sign in", hint, form, site=self._site, viewer_id=None, main_class="narrow")
