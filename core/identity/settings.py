"""Who is who, and who says so."""

from __future__ import annotations

from typing import Literal

from pydantic import Field, SecretStr

from interlock.core.strict_model import StrictModel

Algorithm = Literal["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA"]


class OidcSettings(StrictModel):
    """One identity provider. `jwks_url` is asked of the issuer's discovery document when it is not given."""

    issuer: str
    audience: str
    jwks_url: str = ""
    algorithms: tuple[Algorithm, ...] = ("RS256",)
    subject_claim: str = "sub"
    groups_claim: str = "groups"
    leeway_seconds: int = Field(30, ge=0, le=120, description="how far the issuer's clock may differ")
    client_id: str = ""
    client_secret: SecretStr | None = None
    scopes: tuple[str, ...] = Field(
        (),
        description="asked for at login; empty: openid, profile, email, groups, as far as the issuer lists them",
    )
    required_claims: dict[str, str] = Field(
        {}, description="claims that every token must have with this value, such as hd or tid"
    )


class DirectorySettings(StrictModel):
    """A SCIM 2.0 service (RFC 7644) that is asked who is in which group."""

    scim_url: str
    token: SecretStr
    user_field: Literal["userName", "externalId", "id"] = "userName"
    prefix: str = Field("oidc:", description="put before the user field to make the canonical id")
    refresh_seconds: int = Field(
        300,
        ge=10,
        description="groups are read again after this, or after stale_after_seconds if that is less",
    )
    stale_after_seconds: int = Field(3600, ge=60)


class IdentitySettings(StrictModel):
    """`people` maps a canonical id to their aliases: `slack:T1/U2`, `cert:uri:spiffe://...`, `local:ana`."""

    oidc: OidcSettings | None = None
    directory: DirectorySettings | None = None
    people: dict[str, tuple[str, ...]] = Field(default_factory=dict)
