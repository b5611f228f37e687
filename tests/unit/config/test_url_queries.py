"""The values in the query of a URL are masked as its password is."""

import pytest

from amfast.config.load import loads
from amfast.config.url import Url
from amfast.programs.shadow.files import config_of
from amfast.receivers.notifier import hidden, secrets_of

URL = "https://me:pa55word@gateway/in?token=s3cret"
INTEGRATIONS = [
    f"pagerduty_configs: [{{routing_key: k, url: '{URL}'}}]",
    f"incidentio_configs: [{{alert_source_token: t, url: '{URL}'}}]",
    f"rocketchat_configs: [{{token: t, token_id: i, channel: c, api_url: '{URL}'}}]",
    f"sns_configs: [{{topic_arn: a, api_url: '{URL}'}}]",
    f"webhook_configs: [{{url: 'http://h/', http_config: {{proxy_url: '{URL}'}}}}]",
    f"webhook_configs: [{{url: 'http://h/', http_config: {{oauth2: {{client_id: i, token_url: '{URL}'}}}}}}]",
]
BY_INTEGRATION = pytest.mark.parametrize("integration", INTEGRATIONS, ids=range(len(INTEGRATIONS)))


def file(integration: str) -> str:
    return f"{{route: {{receiver: r}}, receivers: [{{name: r, {integration}}}]}}"


@pytest.mark.parametrize(
    ("url", "shown"),
    [
        ("https://h/a?token=abc&team=d=b#top", "https://h/a?token=xxxxx&team=xxxxx#top"),
        ("https://h/?abc&empty=&&x=1", "https://h/?xxxxx&empty=&&x=xxxxx"),
        ("https://me:pw@h?next=a:b@c", "https://me:xxxxx@h?next=xxxxx"),
        ("https://h/a=b#c?d=e", "https://h/a=b#c?d=e"),
        ("https://h/?", "https://h/?"),
    ],
)
def test_the_names_in_a_query_are_shown_and_its_values_are_not(url: str, shown: str) -> None:
    assert Url(url).shown() == shown == Url(shown).shown()


@BY_INTEGRATION
def test_neither_the_status_nor_an_error_shows_a_value(integration: str) -> None:
    config = loads(file(integration), "a.yml")
    assert "https://me:xxxxx@gateway/in?token=xxxxx" in config.original
    assert "s3cret" not in config.original
    (keys,) = config.receivers[0].integrations
    assert hidden("Cannot POST /in?token=s3cret", secrets_of(keys)) == "Cannot POST /in?token=<secret>"


@BY_INTEGRATION
def test_a_status_that_shows_the_values_reads_as_the_same_configuration(integration: str) -> None:
    """Alertmanager shows them, and the shadow compares its status with a file."""
    printed = loads(file(integration), "a.yml").original
    assert config_of(printed.replace("token=xxxxx", "token=s3cret")).original == config_of(printed).original
