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
        "",
        validate_default=True,
        pattern=r"^https?://\S+$",
        description="The base URL of the collector, without `/v1/traces`.",
    )
    token: SecretStr | None = Field(
        default=None,
        description="The bearer token that is sent to the collector. It needs an https `endpoint`, unless "
        "the collector is on this machine.",
    )
    content: bool = Field(
        False,
        description="Add the arguments of tool calls to the traces, with secrets masked, where the policy "
        "allows sending them.",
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
        default="",
        pattern=_OPTIONAL_URL_PATTERN,
        description="The address of Grafana 10 or later. Queries then link to its Explore page.",
    )
    grafana_metrics: str = Field(
        default="",
        description="The UID of the Prometheus data source in that Grafana. If it is empty, links use the "
        "default data source.",
    )
    grafana_logs: str = Field(
        default="",
        description="The UID of the Loki data source in that Grafana. If it is empty, log searches get no "
        "link to Grafana.",
    )
    argocd: str = Field(
        default="",
        pattern=_OPTIONAL_URL_PATTERN,
        description="The address of Argo CD's web interface. Evidence about an object that Argo CD manages "
        "then links to its application.",
    )
    logs: str = Field(
        default="",
        pattern=_OPTIONAL_URL_PATTERN,
        description="The URL of a search in your log store. It can hold `{namespace}`, `{name}`, `{from}`, "
        "`{to}`, `{from_ms}` and `{to_ms}`.",
    )
    code: str = Field(
        default="",
        pattern=_OPTIONAL_URL_PATTERN,
        description="The URL of a file on your Git server. It can hold `{commit}`, `{path}` and `{line}`.",
    )


class ServeSettings(BaseModel):
    """The settings of the HTTP server."""

    model_config = ConfigDict(extra="forbid")

    host: str = Field(
        default="127.0.0.1",
        description="The address on which the server listens. An address that other machines can reach needs "
        "a way to sign in, and also TLS, an https `public_url` or `plain_http`.",
    )
    port: int = Field(
        8080,
        ge=0,
        le=65535,
        description="The TCP port on which the server listens. With 0, the system chooses a free port.",
    )
    allowed_hosts: tuple[str, ...] = Field(
        default=(),
        description="The names that are accepted in the `Host` header, in addition to the host of "
        "`public_url` and the loopback names. Patterns are not allowed, and ports are ignored.",
    )
    public_url: str = Field(
        "", description="The service's address as browsers see it. The OIDC login needs it."
    )
    advice_url: str = Field(
        "",
        pattern=r"^(https?://\S+)?$",
        description="For a separate approvals service: the chat service's address. Each proposal links to its "
        "second opinion there.",
    )
    tls_cert: Path | None = Field(
        default=None,
        description="A PEM file with the server's certificate. With it and `tls_key`, the server uses HTTPS.",
    )
    tls_key: Path | None = Field(default=None, description="A PEM file with the private key of `tls_cert`.")
    client_ca: Path | None = Field(
        default=None,
        description="A PEM file with a CA certificate; it needs `tls_cert`. Every connection must then "
        "present a certificate from that CA, which identifies the caller.",
    )
    link_hosts: tuple[str, ...] = Field(
        (), description="The hosts to which links and images in answers may lead."
    )
    links: LinkSettings = LinkSettings()
    session_hours: int = Field(
        8,
        ge=1,
        le=24,
        description="The number of hours after which a person must sign in again in the browser.",
    )
    max_body_bytes: int = Field(
        1_000_000,
        ge=1_000,
        description="A request with a larger body is refused with HTTP 413. Posted Terraform plans and "
        "attached files have their own limits.",
    )
    questions_at_once: int = Field(
        4,
        ge=1,
        le=64,
        description="How many questions this server answers at the same time. Up to "
        "`agent.questions_waiting` more wait for a model.",
    )
    questions_per_minute: int = Field(
        30, ge=1, description="The most questions that one person or service may ask in a minute."
    )
    session_key: Path | None = Field(
        None,
        description="A file with 32 or more random bytes that signs browser sessions, and that all replicas "
        "must share. If it is not set, Interlock creates one in the state folder.",
    )
    plain_http: bool = Field(
        False,
        description="Listen for other machines without TLS, for example behind a port-forward or on a "
        "container's port.",
    )
    drain_seconds: int | None = Field(
        None,
        ge=0,
        description="The number of seconds for which `serve` and `slack` wait for running work after SIGTERM. If "
        "it is not set, it is `agent.max_seconds` plus 10.",
    )
    log_format: Literal["text", "json"] = Field(
        default="text",
        description="The form of the service's own log: lines for people (`text`), or one JSON object on "
        "each line (`json`).",
    )
    log_level: Literal["debug", "info", "warning", "error"] | None = Field(
        None,
        description="The lowest level that is logged; `info` logs one line for each request. If it is not "
        "set, it is `info` for `json` and `warning` for `text`.",
    )
    traces: TraceSettings | None = None
