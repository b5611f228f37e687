"""The keys of ``jira_configs``."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Any, ClassVar, Final

from amfast.config.addresses import URL
from amfast.config.containers import FREE_MAP, BlockOf, ListOf
from amfast.config.emit import Tree
from amfast.config.kinds import BOOL_OR_UNSET, DURATION, TEMPLATE, TEXT, Word
from amfast.config.nodes import Scalar
from amfast.config.receivers.common import HttpIntegration, default, needed, with_http
from amfast.config.receivers.inspection import Keys
from amfast.config.schema import Block, BlockShape, JsonSchema, Kind, YamlCursor, key
from amfast.config.url import Url
from amfast.model.hints import Hints, Status

_TYPE: Final = Word(("auto", "cloud", "datacenter"))


@dataclass(frozen=True, slots=True)
class JiraField(Block):
    """A text of an issue. A plain text stands for a mapping with only `template`."""

    template: str = key(TEMPLATE, "", "The text.")
    enable_update: bool | None = key(
        BOOL_OR_UNSET, None, "Whether it is brought up to date in an open issue; if unset, it is."
    )


class _JiraField(Kind[JiraField]):
    """A text, or a mapping. If the mapping has no text, the default is used."""

    title = "template or [JiraField](#jirafield)"

    def __init__(self, text: str) -> None:
        super().__init__(JiraField())
        self.default = JiraField(text)
        self._block = BlockOf(lambda: JiraField)

    def read(self, cursor: YamlCursor) -> JiraField:
        if isinstance(cursor.node, Scalar):
            return JiraField(cursor.node.text)
        field = self._block.read(cursor)
        if not field.template:
            return replace(field, template=self.default.template)
        return field

    def show(self, value: JiraField) -> Tree:
        return self._block.show(value)

    def empty(self, value: JiraField) -> bool:
        return value == self.zero

    def json_schema(self) -> JsonSchema:
        return {"anyOf": [TEXT.json_schema(), self._block.json_schema()]}

    def shapes(self) -> Iterable[BlockShape]:
        return self._block.shapes()


_SUMMARY: Final = _JiraField(default("jira.default.summary"))
_DESCRIPTION: Final = _JiraField(default("jira.default.description"))


@dataclass(frozen=True, slots=True)
class JiraConfig(HttpIntegration):
    """Opens, changes and resolves issues in Jira."""

    kind: ClassVar[str] = "jira"
    default_timeout_s: ClassVar[float] = 60
    kept_for_a_group: ClassVar = "issue"
    is_retried_on_429: ClassVar = True

    api_url: Url | None = key(URL, None, "Where the API is; if unset, `global.jira_api_url`.")
    api_type: str = key(_TYPE, "auto", "Which Jira it is.")
    project: str = key(TEMPLATE, "", "Project of the issue.", required=True)
    summary: JiraField = key(_SUMMARY, _SUMMARY.default, "Title of the issue.")
    description: JiraField = key(_DESCRIPTION, _DESCRIPTION.default, "Text of the issue.")
    labels: tuple[str, ...] = key(ListOf(TEMPLATE), (), "Labels of the issue.")
    priority: str = key(TEMPLATE, default("jira.default.priority"), "Priority of the issue.")
    issue_type: str = key(TEMPLATE, "", "Type of the issue.", required=True)
    reopen_transition: str = key(TEXT, "", "Transition that opens an issue again.")
    resolve_transition: str = key(TEXT, "", "Transition that resolves an issue.")
    wont_fix_resolution: str = key(TEXT, "", "Resolution of issues that are never opened again.")
    reopen_duration_ns: int = key(
        DURATION,
        0,
        "How long after its end an issue is opened again, at least `1m`; if unset, never.",
        name="reopen_duration",
    )
    fields: Mapping[str, Any] | None = key(FREE_MAP, None, "More fields, templates in their texts.")

    def audience_keys(self) -> tuple[str, ...]:
        return "api_url", "project"

    def hints(self) -> Hints:
        return Hints(
            "api_url",
            "basic_auth or authorization in http_config",
            "summary, description and fields",
            (
                ("AUTHENTICAT\\w+_(FAILED|DENIED)", "see {credentials}"),
                (Status(410), "Jira Cloud needs api_type: cloud"),
                (Status(400, "issuetype|issue type"), "see issue_type"),
                (Status(400, "priority"), "see priority"),
                (Status(400, "customfield_"), "see fields"),
                (Status(400, "labels"), "see labels"),
                (Status(400, "project"), "set project to a project's key, and see {credentials}"),
            ),
            other_service="api_url has to end with /rest/api/2 or /rest/api/3",
        )

    def inspect(self, keys: Keys) -> None:
        if "resolve_transition" in keys and not self.send_resolved:
            keys["resolve_transition"].warn("has no effect with send_resolved: false")

    def checked(self, cursor: YamlCursor) -> JiraConfig:
        if not self.api_type:  # an explicit null
            cursor.refuse(f"expected one of {', '.join(_TYPE.words)}, found nothing", "api_type")
        url = needed(cursor, self.api_url, "jira_api_url", "api_url")
        return with_http(replace(self, api_url=url), cursor)
