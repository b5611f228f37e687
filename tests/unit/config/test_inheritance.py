"""A receiver's own setting wins over the global one, and is validated with what the receiver inherits."""

import json
from itertools import product
from typing import Any

import pytest

from amfast.config.globals import Global
from amfast.config.kinds import Secret
from amfast.config.load import loads
from amfast.config.schema import rows_of
from amfast.model.errors import ConfigError

POST_MESSAGE = "https://slack.com/api/chat.postMessage"
MAIL = {"to": "a@b", "from": "a@b", "smarthost": "h:25"}
SECRETS: dict[str, tuple[str, str, dict[str, str]]] = {
    "smtp_auth_password": ("email", "auth_password", MAIL),
    "smtp_auth_secret": ("email", "auth_secret", MAIL),
    "slack_api_url": ("slack", "api_url", {}),
    "slack_app_token": ("slack", "app_token", {}),
    "opsgenie_api_key": ("opsgenie", "api_key", {}),
    "wechat_api_secret": ("wechat", "api_secret", {"corp_id": "c"}),
    "victorops_api_key": ("victorops", "api_key", {"routing_key": "r"}),
    "telegram_bot_token": ("telegram", "bot_token", {"chat_id_file": "chat"}),
    "rocketchat_token": ("rocketchat", "token", {"token_id": "i"}),
    "rocketchat_token_id": ("rocketchat", "token_id", {"token": "t"}),
    "mattermost_webhook_url": ("mattermost", "webhook_url", {}),
}
"""By global key: the kind, its key, and the other keys that the kind requires."""
FORMS = ("", "_file")


def integration(kind: str, common: dict[str, Any], own: dict[str, Any]) -> Any:
    file = {
        "global": common,
        "route": {"receiver": "r"},
        "receivers": [{"name": "r", f"{kind}_configs": [own]}],
    }
    (only,) = loads(json.dumps(file), "am.yml").receivers[0].integrations
    return only


def test_every_global_secret_is_in_the_table() -> None:
    names = rows_of(Global).by_name
    assert {name for name in names if f"{name}_file" in names} == set(SECRETS)


@pytest.mark.parametrize(("own", "common"), list(product(FORMS, FORMS)))
@pytest.mark.parametrize("name", SECRETS)
def test_a_receivers_own_secret_wins_in_either_form(name: str, own: str, common: str) -> None:
    kind, key, required = SECRETS[name]
    keys = {**required, key + own: "http://own"}
    assert integration(kind, {name + common: "http://global"}, keys) == integration(kind, {}, keys)


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("name", SECRETS)
def test_an_inherited_secret_means_what_it_does_in_the_receiver(name: str, form: str) -> None:
    kind, key, required = SECRETS[name]
    inheriting = integration(kind, {name + form: "http://h"}, required)
    assert inheriting == integration(kind, {}, {**required, key + form: "http://h"})


@pytest.mark.parametrize(("own", "common"), list(product(FORMS, FORMS)))
def test_a_receiver_with_a_slack_webhook_does_not_inherit_the_token_of_an_app(own: str, common: str) -> None:
    keys = {f"api_url{own}": "http://own"}
    assert integration("slack", {f"slack_app_token{common}": "t"}, keys) == integration("slack", {}, keys)


@pytest.mark.parametrize(("own", "common"), list(product(FORMS, FORMS)))
def test_a_slack_app_does_not_post_to_the_global_webhook(own: str, common: str) -> None:
    app = integration("slack", {f"slack_api_url{common}": "http://global"}, {f"app_token{own}": "t"})
    assert app.api_url == Secret(POST_MESSAGE)


@pytest.mark.parametrize("key", ["update_message", "post_updates_to_thread"])
@pytest.mark.parametrize(
    ("common", "own"),
    [
        ({}, {"app_token": "t"}),
        ({}, {"app_token_file": "f"}),
        ({"slack_app_token": "t"}, {}),
        ({"slack_app_token_file": "f"}, {}),
        ({"slack_api_url": POST_MESSAGE}, {}),
        ({"slack_api_url": "http://h"}, {"app_token": "t"}),
        ({"slack_api_url_file": "f"}, {"app_token": "t"}),
    ],
)
def test_slack_messages_are_followed_up_however_the_api_is_named(
    key: str, common: dict[str, str], own: dict[str, str]
) -> None:
    assert integration("slack", common, {**own, key: True}).api_url == Secret(POST_MESSAGE)


@pytest.mark.parametrize("key", ["update_message", "post_updates_to_thread"])
@pytest.mark.parametrize(
    ("common", "own"),
    [
        ({"slack_api_url": "http://h"}, {}),
        ({"slack_api_url_file": "f"}, {}),
        ({"slack_app_token": "t"}, {"api_url_file": "f"}),
        ({"slack_app_token": "t", "slack_app_url": "http://h"}, {}),
    ],
)
def test_messages_of_a_slack_webhook_cannot_be_followed_up(
    key: str, common: dict[str, str], own: dict[str, str]
) -> None:
    with pytest.raises(ConfigError, match=f"{key}: needs {POST_MESSAGE}"):
        integration("slack", common, {**own, key: True})
