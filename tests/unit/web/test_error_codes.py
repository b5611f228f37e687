"""Errors that share a status are told apart by a header."""

from pathlib import Path

import pytest

from amfast.model.error_code import ErrorCode
from tests.support.nodes import Nodes

ROOT = Path(__file__).parents[3]
ADA = {"createdBy": "ada", "comment": "work"}


def recurring(repeat: str = "tue 02:00-04:00 UTC", until: str = "2027-06-30", pattern: str = "db") -> object:
    matchers = [{"name": "team", "value": pattern, "isRegex": True}]
    return {**ADA, "matchers": matchers, "annotations": {"amfast_repeat": repeat, "amfast_until": until}}


@pytest.mark.parametrize(
    ("method", "path", "body", "status", "code"),
    [
        ("GET", "/nothing", None, 404, "unknownPath"),
        ("POST", "/series/skip", {"id": "x"}, 404, "unknownSeries"),
        ("POST", "/acknowledgements?filter=team%3Dweb", ADA, 404, "noAlert"),
        ("DELETE", "/acknowledgements?filter=team%3Dweb", None, 404, "noAlert"),
        ("POST", "/acknowledgements?filter=team%3Ddb", ADA, 404, "onlyMuted"),
        ("POST", "/silences", recurring(pattern="("), 400, "badMatchers"),
        ("POST", "/silences", recurring(pattern=".*"), 400, "badMatchers"),
        ("POST", "/silences", recurring("matcher 02:00-04:00 UTC"), 400, "badRepetition"),
        ("POST", "/silences", recurring("tue 02:00-04:00"), 400, "badTimeZone"),
        ("POST", "/silences", recurring("tue 02:00-04:00 Mars"), 400, "badTimeZone"),
        ("POST", "/silences", recurring(until="soon"), 400, "badLastDay"),
        ("POST", "/silences", recurring(until="2027-01-01"), 400, "badLastDay"),
        ("POST", "/silences", ADA, 422, None),
    ],
)
def test_an_error_has_its_code(method: str, path: str, body: object, status: int, code: str | None) -> None:
    with Nodes("{route: {receiver: page}, receivers: [{name: page}]}") as nodes:
        nodes.silence("team=db", for_s=60)
        nodes.post({"team": "db"})
        response, _ = nodes.exchange(method, path, body)
        assert (response.status, dict(response.headers).get("Amfast-Error")) == (status, code)


@pytest.mark.parametrize("document", ["docs/reference/api.md", "amfast/web/openapi.yml"])
def test_all_codes_are_documented(document: str) -> None:
    text = (ROOT / document).read_text()
    assert [code for code in ErrorCode if code not in text] == []
