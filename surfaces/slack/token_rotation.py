"""Renews an expiring bot token once for all processes that share the database.

A refresh token works only once, so the newest token pair is stored and is renewed under a row lock. The pair
is encrypted with a key derived from the refresh token in the settings. A backup therefore has no usable
token, and a new refresh token in the settings restarts the rotation.

See https://docs.slack.dev/authentication/using-token-rotation
"""

from __future__ import annotations

import hmac
import logging
from collections.abc import Callable
from datetime import datetime, timedelta

from joserfc import jwe
from joserfc.errors import JoseError
from joserfc.jwk import OctKey
from pydantic import BaseModel

from interlock.core.clock import Clock
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.core.store import Store, key_value
from interlock.surfaces.slack.settings import RotationSettings

_log = logging.getLogger("interlock.chat")


class _Tokens(BaseModel):
    access: str
    refresh: str
    expires: datetime


class TokenRotation:
    """Manages the tokens that derive from one configured refresh token.

    `redeem_refresh_token` exchanges a refresh token at Slack.
    """

    def __init__(
        self,
        settings: RotationSettings,
        store: Store,
        clock: Clock,
        redeem_refresh_token: Callable[[str], JsonView],
    ) -> None:
        self._initial_refresh_token = settings.refresh_token.get_secret_value().strip()
        self._store, self._clock, self._redeem_refresh_token = store, clock, redeem_refresh_token
        self._row_name = (
            f"slack.tokens.{hmac.digest(self._initial_refresh_token.encode(), b'name', 'sha256').hex()[:32]}"
        )
        self._encryption_key = OctKey.import_key(
            hmac.digest(self._initial_refresh_token.encode(), b"key", "sha256")
        )

    def get_replacement_token(self, refused_token: str, *, expired: bool) -> str:
        """Return the token to use instead of one that Slack refused, or '' if a new token would not help.

        `expired` says whether Slack gave expiry as the reason. Raises BadInput or Unreachable if Slack does
        not renew the token. Raises StoreFailed if the database is unavailable.
        """
        with key_value.lock_stored_value(self._store, self._row_name) as row:
            stored_tokens = self._decrypt_stored_tokens(row.value)
            if stored_tokens and stored_tokens.access != refused_token:
                return stored_tokens.access
            if stored_tokens and not expired and self._clock.now() < stored_tokens.expires:
                return ""
            renewed_tokens = self._fetch_new_tokens(
                stored_tokens.refresh if stored_tokens else self._initial_refresh_token
            )
            row.value = jwe.encrypt_compact(
                {"alg": "dir", "enc": "A256GCM"}, renewed_tokens.model_dump_json(), self._encryption_key
            )
        _log.info("Slack's bot token was renewed until %s", f"{renewed_tokens.expires:%Y-%m-%dT%H:%M:%SZ}")
        return renewed_tokens.access

    def _fetch_new_tokens(self, refresh_token: str) -> _Tokens:
        response = self._redeem_refresh_token(refresh_token)
        if response.get_text("token_type") != "bot":
            raise BadInput(
                "slack.rotation.refresh_token is not that of the bot",
                hint="copy the Refresh Token below the Bot User OAuth Token",
            )
        return _Tokens(
            access=response.get_text("access_token"),
            refresh=response.get_text("refresh_token"),
            expires=self._clock.now() + timedelta(seconds=response.get_int("expires_in") or 0),
        )

    def _decrypt_stored_tokens(self, ciphertext: object) -> _Tokens | None:
        """Decrypt the stored tokens, or return None if the row is empty or damaged.

        The caller then tries the initial refresh token, and Slack decides whether it is still valid.
        """
        try:
            return _Tokens.model_validate_json(
                jwe.decrypt_compact(str(ciphertext), self._encryption_key).plaintext or b""
            )
        except JoseError, ValueError:
            return None
