"""Reads an identity provider's public keys from its JWKS.

The keys are fetched again when they are old or none matches a token.

Keys that cannot be used here (an unknown curve or type, or an encryption key) are skipped, and the others are
used.
"""

from __future__ import annotations

import json
import threading
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import timedelta
from typing import TYPE_CHECKING, Protocol

from pydantic import JsonValue

from interlock.core.clock import Clock
from interlock.core.errors import Unauthenticated, Unreachable
from interlock.core.formats.json_view import parse_json_or_none
from interlock.core.identity.settings import OidcSettings

if TYPE_CHECKING:
    from joserfc.jwk import Key

KEY_CACHE_TTL = timedelta(hours=1)
MIN_KEY_REFRESH_INTERVAL = timedelta(seconds=30)
_KEY_TYPES_BY_ALG_PREFIX = {"RS": "RSA", "PS": "RSA", "ES": "EC", "Ed": "OKP"}


class UrlFetcher(Protocol):
    """Fetches a URL. `core.http.outbound.OutboundClient` implements this protocol."""

    def get(self, url: str) -> bytes:
        """Return the response body. Raises Unreachable if the request fails."""


@dataclass(frozen=True)
class JwtHeader:
    """The header fields that identify a token's signing key. `kid` is None if the token names no key."""

    alg: str
    kid: str | None


@dataclass(frozen=True)
class _IssuerKey:
    """A usable signing key. `kid` and `alg` are None if the issuer does not publish them."""

    kid: str | None
    alg: str | None
    key: Key

    def matches_jwt_header(self, header: JwtHeader) -> bool:
        """Return whether this key could have signed a token with this header.

        RFC 7517 does not require a `kid`. Without one, any key of the right type matches.
        """
        kid_matches = header.kid is None or self.kid is None or self.kid == header.kid
        type_matches = self.key.key_type == _KEY_TYPES_BY_ALG_PREFIX.get(header.alg[:2])
        return kid_matches and type_matches and self.alg in {None, header.alg}


class IssuerKeys:
    """The cached signing keys of one issuer. Thread-safe."""

    def __init__(self, settings: OidcSettings, fetch: UrlFetcher, clock: Clock) -> None:
        self._settings = settings
        self._fetch = fetch
        self._clock = clock
        self._lock = threading.Lock()
        self._cached_keys: list[_IssuerKey] | None = None
        self._fetched_at = clock.now() - timedelta(days=1)
        self._failed_at = self._fetched_at

    def find_candidate_keys(self, header: JwtHeader, *, verification_failed: bool = False) -> list[Key]:
        """Return the keys that could have signed a token, preferring the key that the token names.

        Set `verification_failed` if the keys returned earlier did not verify the token, because a key without
        an id may have been replaced.

        Raises Unauthenticated if the issuer has no matching key. Raises Unreachable if the keys cannot be
        fetched and none are cached.
        """
        with self._lock:
            age = self._clock.now() - self._fetched_at
            key_missing = not self._select_matching_keys(header) or (
                verification_failed and not self._has_key_with_same_kid(header)
            )
            if (
                self._cached_keys is None
                or age > KEY_CACHE_TTL
                or (age > MIN_KEY_REFRESH_INTERVAL and key_missing)
            ):
                self._refresh_key_cache()
            if self._cached_keys is None:
                raise Unreachable(
                    "the identity provider's keys cannot be read", hint="see `interlock doctor`"
                )
            keys = self._select_matching_keys(header)
            if not keys:
                raise Unauthenticated("the token is signed by a key the issuer does not have")
            return keys

    def fetch_and_count_keys(self) -> int:
        """Fetch the keys now and return their number.

        Raises Unreachable if the fetch fails; the cached keys are then left in place.
        """
        with self._lock:
            self._cached_keys, self._fetched_at = self._fetch_signing_keys(), self._clock.now()
            return len(self._cached_keys)

    def _has_key_with_same_kid(self, header: JwtHeader) -> bool:
        return any(
            issuer_key.kid is not None and issuer_key.kid == header.kid
            for issuer_key in self._cached_keys or ()
        )

    def _select_matching_keys(self, header: JwtHeader) -> list[Key]:
        matching_keys = [
            issuer_key for issuer_key in self._cached_keys or () if issuer_key.matches_jwt_header(header)
        ]
        keys_with_same_kid = [
            issuer_key.key
            for issuer_key in matching_keys
            if header.kid is not None and issuer_key.kid == header.kid
        ]
        return keys_with_same_kid or [issuer_key.key for issuer_key in matching_keys]

    def _refresh_key_cache(self) -> None:
        if self._clock.now() - self._failed_at > MIN_KEY_REFRESH_INTERVAL:
            try:
                self._cached_keys, self._fetched_at = self._fetch_signing_keys(), self._clock.now()
            except Unreachable:
                self._failed_at = self._clock.now()
        # Use the cached keys until they expire, so that a short provider outage locks nobody out.
        if self._clock.now() - self._fetched_at > KEY_CACHE_TTL:
            self._cached_keys = None

    def _fetch_signing_keys(self) -> list[_IssuerKey]:
        try:
            published_keys = json.loads(self._fetch.get(self._resolve_jwks_url()))["keys"]
            usable_keys = [issuer_key for jwk in published_keys if (issuer_key := _parse_signing_key(jwk))]
        except ValueError, KeyError, TypeError:
            raise Unreachable("the identity provider's keys are not a JWKS") from None
        if not usable_keys:
            raise Unreachable("the identity provider publishes no key that can verify a signature here")
        return usable_keys

    def _resolve_jwks_url(self) -> str:
        if self._settings.jwks_url:
            return self._settings.jwks_url
        document = fetch_discovery_document(self._settings, self._fetch)
        if document.get("issuer") != self._settings.issuer:
            raise Unauthenticated("the identity provider's discovery document names another issuer")
        return str(document["jwks_uri"])


def fetch_discovery_document(settings: OidcSettings, fetch: UrlFetcher) -> Mapping[str, JsonValue]:
    """Fetch the issuer's discovery document (OpenID Connect Discovery 1.0).

    Raises Unreachable if it cannot be read.
    """
    document = parse_json_or_none(
        fetch.get(f"{settings.issuer.rstrip('/')}/.well-known/openid-configuration")
    )
    if not isinstance(document, dict):
        raise Unreachable("the identity provider's discovery document is not JSON")
    return document


def _parse_signing_key(jwk: object) -> _IssuerKey | None:
    from joserfc.errors import JoseError
    from joserfc.jwk import JWKRegistry

    if not isinstance(jwk, dict) or jwk.get("kty") == "oct" or jwk.get("use", "sig") != "sig":
        return None
    try:
        key = JWKRegistry.import_key(jwk)
    except JoseError, ValueError, KeyError, TypeError, AttributeError:
        return None  # RFC 7517, section 5: ignore keys that are not understood.
    return _IssuerKey(_get_string_or_none(jwk.get("kid")), _get_string_or_none(jwk.get("alg")), key)


def _get_string_or_none(value: object) -> str | None:
    return value if isinstance(value, str) else None
