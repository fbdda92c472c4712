"""The settings for where `interlock serve` listens and who may connect."""

from __future__ import annotations

from pathlib import Path
from typing import Literal
from urllib.parse import urlsplit

from pydantic import BaseModel, ConfigDict, Field, SecretStr, model_validator


class TraceSettings(BaseModel):
    """An OpenTelemetry collector that receives a trace of each question over OTLP/HTTP.

    Requires the extra `otel`.
    """

    model_config = ConfigDict(extra="forbid")

    endpoint: str = Field(
        "", validate_default=True, pattern=r"^https?://\S+$", description="without /v1/traces"
    )
    token: SecretStr | None = None
    content: bool = Field(
        False, description="add the redacted tool arguments, where the policy allows sending them"
    )

    @model_validator(mode="after")
    def _require_https_for_sensitive_data(self) -> TraceSettings:
        is_local = urlsplit(self.endpoint).hostname in ("127.0.0.1", "::1", "localhost")
        if (self.content or self.token) and not self.endpoint.startswith("https://") and not is_local:
            raise ValueError("content and token need an https endpoint")
        return self


_OPTIONAL_URL_PATTERN = r"^(https?://[^\s/{}?#]+(/\S*)?)?$"


class LinkSettings(BaseModel):
    """The addresses, as browsers see them, of the tools that the pages link to. Interlock sends nothing there."""

    model_config = ConfigDict(extra="forbid", frozen=True)

    grafana: str = Field(
        default="", pattern=_OPTIONAL_URL_PATTERN, description="Grafana 10 or later; queries open in Explore"
    )
    grafana_metrics: str = Field(
        default="", description="the uid of its Prometheus data source; empty: the default one"
    )
    grafana_logs: str = Field(
        default="", description="the uid of its Loki data source; empty: no link for logs"
    )
    argocd: str = Field(default="", pattern=_OPTIONAL_URL_PATTERN)
    logs: str = Field(
        default="",
        pattern=_OPTIONAL_URL_PATTERN,
        description="a search in the log store, with {namespace}, {name}, {from}, {to}, {from_ms} and {to_ms}",
    )
    code: str = Field(
        default="",
        pattern=_OPTIONAL_URL_PATTERN,
        description="a file in the forge, with {commit}, {path} and {line}",
    )


class ServeSettings(BaseModel):
    """The settings of the HTTP server.

    `allowed_hosts` lists the accepted Host names, in addition to the host of `public_url` and this machine's
    loopback names. With `client_ca`, every connection must present a certificate from that CA, and the
    certificate identifies the caller.
    """

    model_config = ConfigDict(extra="forbid")

    host: str = "127.0.0.1"
    port: int = Field(8080, ge=0, le=65535)
    allowed_hosts: tuple[str, ...] = ()
    public_url: str = Field("", description="the service's URL as browsers see it; needed for the OIDC login")
    tls_cert: Path | None = None
    tls_key: Path | None = None
    client_ca: Path | None = None
    link_hosts: tuple[str, ...] = Field((), description="hosts that links and images in answers may lead to")
    links: LinkSettings = LinkSettings()
    session_hours: int = Field(8, ge=1, le=24)
    max_body_bytes: int = Field(1_000_000, ge=1_000)
    questions_at_once: int = Field(4, ge=1, le=64)
    questions_per_minute: int = Field(30, ge=1, description="limit per principal")
    session_key: Path | None = Field(
        None, description="a file of 32 or more random bytes, the same for all replicas"
    )
    plain_http: bool = Field(
        False, description="listen beyond this machine without TLS: for a port-forward or a container's port"
    )
    drain_seconds: int | None = Field(
        None,
        ge=0,
        description="how long SIGTERM waits for requests in flight; not set: agent.max_seconds + 10",
    )
    log_format: Literal["text", "json"] = "text"
    log_level: Literal["debug", "info", "warning", "error"] | None = Field(
        None, description="info logs one line per request; not set: info for json, warning for text"
    )
    traces: TraceSettings | None = None
