"""A Jira without issues."""

from typing import Any

from amfast.client.answers import Answer


class Jira:
    """An HTTP client for a Jira that finds nothing, and answers all else with one status."""

    def __init__(self, status: int) -> None:
        self.status = status

    def check(self, _config: object) -> None:
        """Accept all settings."""

    async def request(self, _method: str, url: str, **_more: Any) -> Answer:
        if "search" in url:
            return Answer(200, b'{"issues": []}', {})
        return Answer(self.status, b"{}", {})
