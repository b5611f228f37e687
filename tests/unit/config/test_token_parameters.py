"""Secrets among the ``endpoint_params`` of OAuth 2 are treated like all others."""

import json

import pytest

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.config.load import loads
from amfast.config.types import Config
from amfast.model.errors import ConfigError
from tests.support.token_server import JSON, Server
from tests.support.virtual import VirtualClock, run_virtual


def with_parameters(parameters: str, *, expand_env: bool = False) -> Config:
    oauth2 = f"{{client_id: c, token_url: 'http://t/', endpoint_params: {{{parameters}}}}}"
    text = f"global: {{http_config: {{oauth2: {oauth2}}}}}\nroute: {{receiver: r}}\nreceivers: [{{name: r}}]"
    return loads(text, "am.yml", expand_env=expand_env)


@pytest.mark.parametrize(
    "name",
    ["refresh_token", "subject_token", "password", "client_secret", "client_assertion", "code", "apiKey"],
)
def test_a_parameter_with_the_name_of_a_secret_is_hidden(name: str) -> None:
    config = with_parameters(f"{name}: hunter2")
    assert f"{name}: <secret>" in config.original
    assert "hunter2" not in config.original + repr(config)


@pytest.mark.parametrize(
    "parameter", ["grant_type: refresh_token", "audience: a", "subject_token_type: jwt", 'password: ""']
)
def test_other_parameters_are_printed(parameter: str) -> None:
    assert parameter in with_parameters(parameter).original


def test_a_variable_that_is_not_replaced_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("TOKEN", raising=False)
    (warning,) = with_parameters("refresh_token: '${TOKEN}'").warnings
    assert "endpoint_params.refresh_token: variables are not replaced" in warning
    with pytest.raises(ConfigError, match="refresh_token: the environment variable TOKEN is not set"):
        with_parameters("refresh_token: '${TOKEN}'", expand_env=True)


@pytest.mark.parametrize(
    ("name", "written", "sent"),
    [("refresh_token", "1/hunter2", "1%2Fhunter2"), ("any", "x${TOKEN}", "x1%2Fhunter2")],
)
def test_a_secret_is_sent_and_is_masked_in_the_refusal(
    name: str, written: str, sent: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("TOKEN", "1/hunter2")
    config = with_parameters(f"{name}: '{written}'", expand_env=True)
    refusal = {"error": "invalid_grant", "error_description": "1/hunter2 or 1%2Fhunter2 is revoked"}

    async def scenario(clock: VirtualClock) -> None:
        server = Server(clock, [Answer(400, json.dumps(refusal).encode(), JSON)])
        with pytest.raises(HttpError, match="invalid_grant: <secret> or <secret> is revoked"):
            await server.tokens().authorization(config.global_.http_config.oauth2, None)
        assert f"{name}={sent}".encode() in server.asked[0][0].split(b"&")

    run_virtual(scenario)
    assert "hunter2" not in config.original
