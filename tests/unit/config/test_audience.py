"""Which edits of an integration give it other readers."""

from dataclasses import dataclass
from pathlib import Path
from typing import ClassVar

import pytest

from amfast.config.addresses import SECRET_URL
from amfast.config.integration_digests import audience_digest, credentials_digest
from amfast.config.kinds import BOOL, GO_DURATION, SECRET, TEMPLATE, TEXT, Secret
from amfast.config.load import load, loads
from amfast.config.receivers import BLOCKS
from amfast.config.receivers.common import HttpIntegration, IntegrationBlock
from amfast.config.schema import key
from amfast.config.types import IntegrationConfig

GLOBAL = "global: {smtp_from: a@x, smtp_smarthost: 'mx:25', wechat_api_secret: s, wechat_api_corp_id: c}\n"
HOOK = "url: 'http://gateway/hook'"


def file_with(kind: str, keys: str) -> str:
    return f"{GLOBAL}route: {{receiver: r}}\nreceivers: [{{name: r, {kind}_configs: [{{{keys}}}]}}]\n"


def integration(kind: str, keys: str) -> IntegrationConfig:
    return loads(file_with(kind, keys), "am.yml").receivers[0].integrations[0]


def audience(kind: str, keys: str, receiver: str = "r") -> bytes:
    return audience_digest(integration(kind, keys), receiver)


@pytest.mark.parametrize(
    ("kind", "keys"),
    [
        ("webhook", "url: 'http://gateway/?team=X'"),
        ("webhook", "url_file: /run/X"),
        ("webhook", "url: 'http://X:pw@gateway/'"),
        ("webhook", HOOK + ", http_config: {basic_auth: {username: X, password: p}}"),
        ("webhook", HOOK + ", http_config: {http_headers: {Tenant: {values: [X]}}}"),
        ("webhook", HOOK + ", http_config: {http_headers: {x-scope-orgid: {values: [X]}}}"),
        ("email", "to: X@x"),
        ("email", "to: a@x, headers: {bcc: X@x}"),
        ("email", "to: a@x, smarthost: 'X:25'"),
        ("slack", "app_token: t, channel: X"),
        ("pagerduty", "routing_key: X"),
        ("opsgenie", "api_key: X"),
        ("opsgenie", "api_key: k, responders: [{name: X, type: team}]"),
        ("victorops", "api_key: X, routing_key: k"),
        ("telegram", "bot_token: t, chat_id: 1, message_thread_id: X"),
        ("pushover", "token: t, user_key: u, device: X"),
        ("jira", "api_url: 'http://jira/', issue_type: Bug, project: X"),
        ("wechat", "agent_id: '1', to_party: X"),
        ("sns", "topic_arn: X"),
    ],
)
def test_another_address_or_recipient_is_another_audience(kind: str, keys: str) -> None:
    assert audience(kind, keys.replace("X", "1")) != audience(kind, keys.replace("X", "2"))


@pytest.mark.parametrize(
    ("kind", "keys"),
    [
        ("webhook", "url: 'http://user:X@gateway/'"),
        ("webhook", HOOK + ", http_config: {basic_auth: {username: u, password: X}}"),
        ("webhook", HOOK + ", http_config: {authorization: {credentials_file: X}}"),
        ("webhook", HOOK + ", http_config: {http_headers: {Key: {secrets: [X]}}}"),
        ("webhook", HOOK + ", http_config: {http_headers: {Api-Key: {values: [X]}}}"),
        ("webhook", HOOK + ", http_config: {http_headers: {Tenant-Token: {values: [X]}}}"),
        ("webhook", HOOK + ", http_config: {http_headers: {Reply-Mode: {values: [X]}}}"),
        ("pagerduty", "routing_key: k, http_config: {http_headers: {Source: {values: [X]}}}"),
        ("webhook", HOOK + ", payload: {text: X}"),
        ("email", "to: a@x, auth_username: u, auth_password: X"),
        ("slack", "app_token: X, channel: c"),
        ("telegram", "bot_token: X, chat_id: 1"),
        ("pushover", "token: X, user_key: u"),
        ("jira", "api_url: 'http://user:X@jira/', issue_type: Bug, project: P"),
    ],
)
def test_other_credentials_keep_the_audience_and_have_their_own_digest(kind: str, keys: str) -> None:
    one, other = (integration(kind, keys.replace("X", value)) for value in "12")
    assert audience_digest(one, "r") == audience_digest(other, "r")
    assert credentials_digest(one) != credentials_digest(other)


@pytest.mark.parametrize(
    ("kind", "before", "after"),
    [
        ("webhook", HOOK, HOOK + ", timeout: 3s, send_resolved: false, http_config: {proxy_url: 'http://p'}"),
        ("email", "to: 'a@x,b@x'", "to: 'B <b@x> ,  A@x', headers: {Subject: Hi}"),
        ("wechat", "agent_id: '1', to_user: a|b", "agent_id: '1', to_user: b | a"),
        ("pushover", "token: t, user_key: u, device: 'a,b'", "token: t, user_key: u, device: 'b, a', url: x"),
        (
            "opsgenie",
            "api_key: k, responders: [{name: a, type: team}, {id: b, type: user}]",
            "api_key: k, responders: [{id: b, type: user}, {name: a, type: team}], priority: P1",
        ),
    ],
)
def test_a_rename_and_edits_of_form_keep_both_digests(kind: str, before: str, after: str) -> None:
    assert audience(kind, before, "old") == audience(kind, after, "new")
    assert credentials_digest(integration(kind, before)) == credentials_digest(integration(kind, after))


@pytest.mark.parametrize(
    ("channel", "counts"),
    [("{{ .Receiver }}", True), ('{{ template "channel" . }}', True), ("{{ .GroupLabels.team }}", False)],
)
def test_the_name_of_the_receiver_counts_where_a_template_may_read_it(channel: str, counts: bool) -> None:
    keys = f"app_token: t, channel: '{channel}'"
    assert (audience("slack", keys, "a") != audience("slack", keys, "b")) is counts


def test_a_new_header_keeps_the_audience() -> None:
    with_header = HOOK + ", http_config: {http_headers: {X-Source: {values: [am]}}}"
    assert audience("webhook", with_header) == audience("webhook", HOOK)


def test_nodes_with_one_file_agree_whatever_their_folders_secret_files_and_variables(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    keys = "url: '${HOOK}', http_config: {basic_auth: {username_file: user, password: '${HOOK}'}}"
    digests = set()
    for node in "ab":
        (folder := tmp_path / node).mkdir()
        (folder / "user").write_text(node)
        (folder / "am.yml").write_text(file_with("webhook", keys))
        monkeypatch.setenv("HOOK", f"http://{node}/")
        config = load(str(folder / "am.yml"), expand_env=True).receivers[0].integrations[0]
        digests.add((audience_digest(config, "r"), credentials_digest(config)))
    assert len(digests) == 1


def test_the_digests_that_logs_have_stored_stay_the_same() -> None:
    assert audience("webhook", HOOK).hex() == "3a0908b1aa44"
    assert audience("email", "to: a@x").hex() == "2576a1a1cce0"
    assert credentials_digest(integration("webhook", HOOK)).hex() == "30d6"


def test_every_kind_names_its_audience_by_keys_that_it_has() -> None:
    for block in BLOCKS.values():
        assert block.audience_keys is not IntegrationBlock.audience_keys
        assert all(hasattr(block, name.partition(".")[0]) for name in block().audience_keys())


def test_a_kind_that_declares_nothing_counts_all_that_may_name_a_reader() -> None:
    @dataclass(frozen=True, slots=True)
    class Written(HttpIntegration):
        is_chat: ClassVar = True
        loft_url: Secret | None = key(SECRET_URL, None)
        loft: str = key(TEXT, "")
        room: str = key(TEMPLATE, "")
        message: str = key(TEMPLATE, "")
        password: Secret | None = key(SECRET, None)
        is_silent: bool = key(BOOL, False)
        timeout_ns: int = key(GO_DURATION, 0)

    assert Written().audience_keys() == ("loft_url", "loft", "room")
