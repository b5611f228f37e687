"""Builds the exporters that send spans over OTLP, by gRPC or HTTP."""

# ruff: noqa: ANN401 - the libraries may not be there, so their types cannot be named

import contextlib
import os
import ssl
from collections.abc import Callable
from pathlib import Path
from typing import Any, Final

from amfast.config.files import shown_name
from amfast.config.kinds import Secret
from amfast.config.observability import Tracing
from amfast.config.tls import TlsConfig
from amfast.model.errors import AmfastError
from amfast.runtime import extras
from amfast.runtime.tls import system_authorities

MakeContext = Callable[[TlsConfig], "ssl.SSLContext"]
_TIMEOUT_S: Final = 10.0
_NS: Final = 1e9


def make_exporter(config: Tracing, tls: MakeContext) -> Any:
    """Return the exporter. Raises AmfastError if a setting cannot be used or a library is missing."""
    return _exporter(config, tls) if config.insecure else _Renewing(config, tls)


class _Renewing:
    """Exports over TLS, and makes the exporter anew when a file of ``tls_config`` has changed."""

    def __init__(self, config: Tracing, tls: MakeContext) -> None:
        self._config = config
        self._tls = tls
        self._exporter = _exporter(config, tls)
        self._context = tls(config.tls_config or TlsConfig())

    def export(self, spans: Any) -> Any:
        with contextlib.suppress(AmfastError):  # The files may be in the middle of being replaced.
            context = self._tls(self._config.tls_config or TlsConfig())
            if context is not self._context:
                old, self._exporter = self._exporter, _exporter(self._config, self._tls)
                self._context = context
                old.shutdown()
        return self._exporter.export(spans)

    def shutdown(self) -> None:
        self._exporter.shutdown()


def _exporter(config: Tracing, tls: MakeContext) -> Any:
    protocol = "grpc" if config.client_type == "grpc" else "http"
    exporter = f"opentelemetry.exporter.otlp.proto.{protocol}"
    extras.load(
        "tracing", "tracing needs opentelemetry", "opentelemetry.sdk.trace", f"{exporter}.trace_exporter"
    )
    timeout_s = config.timeout_ns / _NS if config.timeout_ns > 0 else _TIMEOUT_S
    headers = _headers(config)
    tls_config = TlsConfig() if config.tls_config is None else config.tls_config
    if config.client_type == "grpc":
        if not config.insecure:
            tls(tls_config)  # This reports errors in the files, which gRPC would accept and fail on later.
        return _grpc(config, headers, timeout_s, tls_config)
    from opentelemetry.exporter.otlp.proto.http import Compression  # noqa: PLC0415 - an extra
    from opentelemetry.exporter.otlp.proto.http.trace_exporter import OTLPSpanExporter  # noqa: PLC0415

    scheme = "http" if config.insecure else "https"
    return OTLPSpanExporter(
        f"{scheme}://{config.endpoint}/v1/traces",
        headers=headers,
        timeout=timeout_s,
        compression=Compression.Gzip if config.compression else Compression.NoCompression,
        session=_session(tls(tls_config), tls_config.server_name),
    )


def _grpc(config: Tracing, headers: dict[str, str], timeout_s: float, tls: TlsConfig) -> Any:
    import grpc  # noqa: PLC0415 - an extra
    from opentelemetry.exporter.otlp.proto.grpc.trace_exporter import OTLPSpanExporter  # noqa: PLC0415

    if not config.insecure and (tls.insecure_skip_verify or tls.min_version or tls.max_version):
        raise AmfastError(
            "tracing.tls_config: insecure_skip_verify, min_version and max_version need client_type: http"
        )
    authorities = _pem(tls.ca, tls.ca_file)
    if not (authorities or config.insecure or os.environ.get("GRPC_DEFAULT_SSL_ROOTS_FILE_PATH")):
        # The library would use a list of its own.
        authorities = "".join(map(ssl.DER_cert_to_PEM_cert, system_authorities())).encode() or None
    credentials = grpc.ssl_channel_credentials(
        authorities, _pem(tls.key, tls.key_file), _pem(tls.cert, tls.cert_file)
    )
    channel_options = None
    if tls.server_name:
        channel_options = (("grpc.ssl_target_name_override", tls.server_name),)
    compression = grpc.Compression.Gzip if config.compression else grpc.Compression.NoCompression
    return OTLPSpanExporter(
        config.endpoint,
        insecure=config.insecure,
        credentials=None if config.insecure else credentials,
        headers={name.lower(): value for name, value in headers.items()},
        timeout=timeout_s,
        compression=compression,
        channel_options=channel_options,
    )


def _pem(text: str | Secret | None, file: str) -> bytes | None:
    if not file:
        text = text.reveal() if isinstance(text, Secret) else text
        return text.encode() if text else None
    try:
        return Path(file).read_bytes() or None
    except OSError as error:
        reason = error.strerror or type(error).__name__
        raise AmfastError(f"tracing.tls_config: cannot read {shown_name(file)}: {reason}") from None


def _headers(config: Tracing) -> dict[str, str]:
    """Return the first value of each header, or its first secret."""
    headers = {}
    for name, header in config.headers or ():
        if header.values:
            headers[name] = header.values[0]
        elif header.secrets:
            headers[name] = "" if header.secrets[0] is None else header.secrets[0].reveal()
        elif header.files:
            raise AmfastError(f"tracing.headers.{name}: files cannot be used here, give values or secrets")
    return headers


def _session(context: ssl.SSLContext, server_name: str) -> Any:
    """Return a session of requests that trusts only the authorities of ``tls_config``."""
    import requests  # noqa: PLC0415 - comes with the exporter
    import urllib3  # noqa: PLC0415 - comes with requests
    from requests.adapters import HTTPAdapter  # noqa: PLC0415

    # The configuration turns verification off on purpose, so a warning for each request is not needed.
    if context.verify_mode is ssl.CERT_NONE:
        urllib3.disable_warnings(urllib3.exceptions.InsecureRequestWarning)

    class Adapter(HTTPAdapter):
        def init_poolmanager(self, *args: Any, **kwargs: Any) -> None:
            if server_name:
                kwargs |= {"server_hostname": server_name, "assert_hostname": server_name}
            super().init_poolmanager(*args, **kwargs, ssl_context=context)

        def build_connection_pool_key_attributes(self, request: Any, _verify: Any, _cert: Any = None) -> Any:
            host, _ = super().build_connection_pool_key_attributes(request, True)
            return host, {}

        def cert_verify(self, *_args: Any) -> None:
            """Add no authorities to those of the context."""

    session = requests.Session()
    session.trust_env = False
    session.mount("https://", Adapter())
    return session
