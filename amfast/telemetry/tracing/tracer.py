"""Makes spans with OpenTelemetry's SDK."""

# ruff: noqa: PLC0415 - the SDK is an extra, so only a configuration with ``tracing`` imports it

import platform
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import TYPE_CHECKING

from amfast.model.version import REFERENCE_VERSION
from amfast.runtime.tracing import Attribute, SpanKind, TraceSpan

if TYPE_CHECKING:
    from opentelemetry.sdk.trace.export import SpanExporter
    from opentelemetry.trace import Span as OtelSpan


class OtelTracer:
    """A :class:`amfast.runtime.tracing.Tracer` that exports its spans in batches, from a thread."""

    def __init__(self, exporter: SpanExporter, sampling_fraction: float) -> None:
        from opentelemetry.sdk import resources
        from opentelemetry.sdk.trace import TracerProvider
        from opentelemetry.sdk.trace.export import BatchSpanProcessor
        from opentelemetry.sdk.trace.sampling import ParentBased, TraceIdRatioBased
        from opentelemetry.sdk.version import __version__ as sdk_version
        from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

        share = min(sampling_fraction, 1.0) if sampling_fraction > 0 else 0.0
        runtime = f"{platform.python_implementation()} {platform.python_version()}"
        resource = resources.Resource(
            {
                resources.SERVICE_NAME: "alertmanager",
                resources.SERVICE_VERSION: REFERENCE_VERSION,
                resources.PROCESS_RUNTIME_DESCRIPTION: runtime,
                resources.TELEMETRY_SDK_LANGUAGE: "python",
                resources.TELEMETRY_SDK_NAME: "opentelemetry",
                resources.TELEMETRY_SDK_VERSION: sdk_version,
            }
        )
        self._provider = TracerProvider(
            sampler=ParentBased(TraceIdRatioBased(share)), resource=resource, shutdown_on_exit=False
        )
        self._provider.add_span_processor(BatchSpanProcessor(exporter))
        self._tracer = self._provider.get_tracer("amfast")
        self._propagator = TraceContextTextMapPropagator()

    @contextmanager
    def span(
        self,
        name: str,
        attributes: Mapping[str, Attribute],
        kind: SpanKind,
        caller: Mapping[str, str] | None,
    ) -> Iterator[TraceSpan]:
        """Run a block in a new span, whose parent is the current span or the one that the headers ``caller`` name."""
        from opentelemetry import context as contexts
        from opentelemetry import trace

        parent = None
        if caller is not None:
            parent = self._propagator.extract(caller, contexts.Context())
        span = self._tracer.start_span(name, parent, trace.SpanKind[kind.upper()], attributes)
        token = contexts.attach(trace.set_span_in_context(span))
        try:
            yield _ExportedSpan(span)
        finally:
            span.end()
            contexts.detach(token)

    def headers(self) -> Mapping[str, str]:
        """Return the HTTP headers that propagate the current span to another service."""
        carrier: dict[str, str] = {}
        self._propagator.inject(carrier)
        return carrier

    def close(self) -> None:
        """Send the spans that are left, and stop. This may take some seconds if the collector does not answer."""
        self._provider.shutdown()


class _ExportedSpan:
    def __init__(self, span: OtelSpan) -> None:
        self._span = span

    def set(self, name: str, value: Attribute) -> None:
        self._span.set_attribute(name, value)

    def event(self, name: str) -> None:
        self._span.add_event(name)

    def fail(self, text: str) -> None:
        from opentelemetry.trace import StatusCode

        self._span.set_status(StatusCode.ERROR, text)
