"""Defines the questions about error rate, latency and traffic.

The metrics come from web frameworks, service meshes and gateways.

Sources: the OpenTelemetry semantic conventions for HTTP metrics, and the metric pages of Spring Boot, Istio,
Linkerd, ingress-nginx, Traefik, Envoy Gateway, Knative and go-grpc-prometheus.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass

from interlock.tools.sources.metrics.questions.model import (
    APPLICATION_SCHEMES,
    KUBERNETES_SCHEMES,
    LabelScheme,
    Measure,
    MetricQuestion,
)

_ISTIO_SCHEMES = (
    LabelScheme("destination_workload_namespace", "destination_workload"),
    LabelScheme("destination_service_namespace", "destination_service_name"),
)
_INGRESS_SCHEMES = (
    LabelScheme("exported_namespace", "exported_service"),
    LabelScheme("namespace", "service"),
)
_KNATIVE_SCHEMES = (
    LabelScheme("namespace_name", "service_name"),
    LabelScheme("namespace_name", "configuration_name"),
)
_LINKERD_SCHEMES = (
    LabelScheme("namespace", "deployment"),
    LabelScheme("namespace", "statefulset"),
    *KUBERNETES_SCHEMES,
)
_TRAEFIK_SCHEMES = tuple(
    LabelScheme("", label, joined="{namespace}-{name}-[^-]+@kubernetes")
    for label in ("exported_service", "service")
)
_ENVOY_SCHEMES = (LabelScheme("", "envoy_cluster_name", joined="httproute/{namespace}/{name}/rule/.+"),)
_SERVER_ERROR_MATCHERS = ('code=~"5.."', 'status=~"5.."', 'status_code=~"5.."')
_NO_SUMMARY_MATCHER = 'quantile="",'
"""A summary's quantiles have the same name as a native histogram."""
_RateFormatter = Callable[[str], str]
"""Gives the PromQL for the rate of the requests that satisfy a matcher, which is empty or ends in a comma."""


@dataclass(frozen=True)
class _RequestMetrics:
    """The request metrics of one exporter: a request counter, matchers for failed requests, and a duration
    histogram.

    A request failed if any one matcher applies.
    """

    exporter: str
    counter: str
    failure_matchers: tuple[str, ...]
    histogram: str = ""
    scale: str = ""
    label_schemes: tuple[LabelScheme, ...] = APPLICATION_SCHEMES
    deduplication_matcher: str = ""
    """A matcher, with a trailing comma, that prevents a request from being counted twice."""

    def iter_count_measures(self, build_query: Callable[[_RateFormatter], str]) -> Iterator[Measure]:
        """Yield the measures of a query over the rates of requests. A native histogram has no separate counter."""

        def format_classic_rate(matcher: str) -> str:
            return self._format_rate(self.counter, matcher)

        def format_any_rate(matcher: str) -> str:
            native_rate = self._format_rate(self.histogram, matcher)
            return f"histogram_count({native_rate}) or {format_classic_rate(matcher)}"

        if self.counter == f"{self.histogram}_count":
            yield self._build_native_measure(build_query(format_any_rate))
        yield Measure(self.exporter, (self.counter,), build_query(format_classic_rate), self.label_schemes)

    def build_error_rate_query(self, format_rate: _RateFormatter) -> str:
        """No failures gives 0 %, and no requests gives no answer."""
        failed_rate = " or ".join(format_rate(f"{matcher},") for matcher in self.failure_matchers)
        total_rate = _build_traffic_query(format_rate)
        return f"(sum by ($by) ({failed_rate}) or {total_rate} * 0) / ({total_rate} > 0)"

    def iter_latency_measures(self, quantile: str) -> Iterator[Measure]:
        """Yield the measures for the time within which the given quantile of requests was answered."""
        bucket = f"{self.histogram}_bucket"
        classic_query = f"histogram_quantile({quantile}, sum by (le,$by) ({self._format_rate(bucket)}))"
        native_query = f"histogram_quantile({quantile}, sum by ($by) ({self._format_rate(self.histogram)}))"
        yield self._build_native_measure(f"({native_query} or {classic_query}){self.scale}")
        yield Measure(self.exporter, (bucket,), classic_query + self.scale, self.label_schemes)

    def _format_rate(self, metric: str, matcher: str = "") -> str:
        return f"rate({metric}{{{matcher}{self.deduplication_matcher}$of}}[$over])"

    def _build_native_measure(self, query: str) -> Measure:
        """Its query also reads the classic form, because the workloads of a namespace switch one by one.

        It is a measure of its own, because a store without native histograms may lack their functions.
        """
        return Measure(
            self.exporter, (self.histogram,), query, self.label_schemes, probe_matcher=_NO_SUMMARY_MATCHER
        )


def _build_traffic_query(format_rate: _RateFormatter) -> str:
    return f"sum by ($by) ({format_rate('')})"


_REQUEST_METRICS = (
    _RequestMetrics(
        "OpenTelemetry",
        "http_server_request_duration_seconds_count",
        ('http_response_status_code=~"5.."',),
        "http_server_request_duration_seconds",
    ),
    _RequestMetrics(
        "OpenTelemetry before 1.23",
        "http_server_duration_milliseconds_count",
        ('http_status_code=~"5.."',),
        "http_server_duration_milliseconds",
        " / 1000",
    ),
    _RequestMetrics(
        "the application", "http_requests_total", _SERVER_ERROR_MATCHERS, "http_request_duration_seconds"
    ),
    _RequestMetrics(
        "the application",
        "http_request_duration_seconds_count",
        _SERVER_ERROR_MATCHERS,
        "http_request_duration_seconds",
    ),
    _RequestMetrics(
        "Spring Boot",
        "http_server_requests_seconds_count",
        ('status=~"5.."',),
        "http_server_requests_seconds",
        label_schemes=(*APPLICATION_SCHEMES, LabelScheme("namespace", "application")),
    ),
    # Each proxy on the path reports a request. A destination without a sidecar, or without pods, reports
    # nothing.
    *(
        _RequestMetrics(
            "Istio",
            "istio_requests_total",
            ('response_code=~"5.."',),
            "istio_request_duration_milliseconds",
            " / 1000",
            _ISTIO_SCHEMES,
            f'reporter="{reporter}",',
        )
        for reporter in ("destination", "waypoint", "source")
    ),
    _RequestMetrics(
        "Linkerd",
        "response_total",
        ('classification="failure"',),
        "response_latency_ms",
        " / 1000",
        _LINKERD_SCHEMES,
        'direction="inbound",',
    ),
    _RequestMetrics(
        "Traefik",
        "traefik_service_requests_total",
        ('code=~"5.."',),
        "traefik_service_request_duration_seconds",
        "",
        _TRAEFIK_SCHEMES,
    ),
    _RequestMetrics(
        "Envoy Gateway",
        "envoy_cluster_upstream_rq_xx",
        ('envoy_response_code_class="5"',),
        "envoy_cluster_upstream_rq_time",
        " / 1000",
        _ENVOY_SCHEMES,
    ),
    _RequestMetrics(
        "Knative",
        "kn_serving_invocation_duration_seconds_count",
        ('http_response_status_code=~"5.."',),
        "kn_serving_invocation_duration_seconds",
        label_schemes=(LabelScheme("k8s_namespace_name", "kn_service_name"), *KUBERNETES_SCHEMES),
    ),
    _RequestMetrics(
        "ingress-nginx",
        "nginx_ingress_controller_requests",
        ('status=~"5.."',),
        "nginx_ingress_controller_request_duration_seconds",
        "",
        _INGRESS_SCHEMES,
    ),
    _RequestMetrics(
        "Knative",
        "revision_request_count",
        ('response_code_class="5xx"',),
        "revision_request_latencies",
        " / 1000",
        _KNATIVE_SCHEMES,
    ),
    _RequestMetrics(
        "gRPC",
        "grpc_server_handled_total",
        ('grpc_code=~"Unknown|Internal|Unavailable|DataLoss|DeadlineExceeded"',),
        "grpc_server_handling_seconds",
    ),
)
_LATENCY_METRICS = tuple(
    {(server.histogram, server.deduplication_matcher): server for server in _REQUEST_METRICS}.values()
)

QUESTIONS = (
    MetricQuestion(
        "error-rate",
        "share of requests that fail",
        "ratio",
        "$value of the requests to $name fail (server errors, five-minute mean)",
        tuple(
            measure
            for server in _REQUEST_METRICS
            for measure in server.iter_count_measures(server.build_error_rate_query)
        ),
    ),
    MetricQuestion(
        "latency",
        "time within which 95 % of the requests are answered",
        "seconds",
        "$name answers 95 % of its requests within $value",
        tuple(measure for server in _LATENCY_METRICS for measure in server.iter_latency_measures("0.95")),
    ),
    MetricQuestion(
        "traffic",
        "requests a second",
        "per second",
        "requests to $name: $value",
        tuple(
            measure
            for server in _REQUEST_METRICS
            for measure in server.iter_count_measures(_build_traffic_query)
        ),
    ),
)
