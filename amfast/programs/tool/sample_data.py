"""The sample data of ``template render``: a group of two alerts, as in amtool."""

from typing import Final

from amfast.model.labels import format_labels
from amfast.template import gotime
from amfast.template.alert_lists import TemplateAlert, TemplateAlerts
from amfast.template.data import Data, DataItself
from amfast.template.labels import KeyValues

_MINUTE_NS: Final = 60_000_000_000
_GENERATOR: Final = "https://generatorurl.com"


def _pairs(prefix: str) -> dict[str, str]:
    return {f"{prefix}key{number}": f"{prefix}value{number}" for number in (1, 2)}


def sample(now: gotime.GoTime) -> Data:
    """The sample data at a time. Its status, ``alertstatus``, is made up."""
    labels, annotations = _pairs("commonlabel"), _pairs("commonannotation")
    firing = {"label1": "value1", "label2": "value2", "instance": "foo.bar:1234"}
    firing_annotations = {"annotation1": "value1", "annotation2": "value2"}
    alerts = (
        _alert("firing", labels | firing, annotations | firing_annotations, 5, now, 1),
        _alert(
            "resolved",
            labels | {"foo": "bar", "baz": "qux"},
            annotations | {"aaa": "bbb", "ccc": "ddd"},
            10,
            now,
            2,
        ),
    )
    return DataItself(
        receiver="receiver",
        status="alertstatus",
        alerts=TemplateAlerts(alerts),
        group_labels=KeyValues(_pairs("grouplabel")),
        common_labels=KeyValues(labels),
        common_annotations=KeyValues(annotations),
        external_url="https://example.com",
        group_key=f"{{}}:{format_labels(_pairs('grouplabel'))}",
        aggregation="0123456789abcdef",
    )


def _alert(
    status: str,
    labels: dict[str, str],
    annotations: dict[str, str],
    minutes: int,
    now: gotime.GoTime,
    number: int,
) -> TemplateAlert:
    start = now.plus(-minutes * _MINUTE_NS)
    return TemplateAlert(
        status, KeyValues(labels), KeyValues(annotations), start, now, _GENERATOR, f"fingerprint{number}"
    )
