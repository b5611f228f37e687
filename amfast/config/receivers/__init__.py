"""The configurations of all integrations, in one module each. Begin with ``common.py``, then ``webhook.py``."""

from collections.abc import Mapping
from importlib import import_module
from typing import Final

from amfast.config.receivers.common import IntegrationBlock

PRINTED: Final = (
    "discord", "email", "incidentio", "pagerduty", "slack", "webhook", "opsgenie", "wechat", "pushover",
    "victorops", "sns", "telegram", "webex", "msteams", "msteamsv2", "jira", "rocketchat", "mattermost",
)  # fmt: skip
"""All kinds, in the order of printing."""

BUILT: Final = (
    "webhook", "email", "pagerduty", "opsgenie", "wechat", "slack", "victorops", "pushover", "sns", "telegram",
    "discord", "webex", "msteams", "msteamsv2", "jira", "incidentio", "rocketchat", "mattermost",
)  # fmt: skip
"""All kinds, in the order in which the integrations of a receiver are built."""

BLOCKS: Final[Mapping[str, type[IntegrationBlock]]] = {
    kind: getattr(import_module(f"{__name__}.{kind}"), f"{kind.capitalize()}Config") for kind in BUILT
}
"""The configuration class of each kind, such as ``SlackConfig`` of the module ``slack``."""
