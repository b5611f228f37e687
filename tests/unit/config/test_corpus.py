"""Every key of a configuration, right and wrong: our verdicts, errors and printed forms beside Alertmanager's."""

import json
import re
import shutil
from pathlib import Path

import pytest

from amfast.config.load import loads
from amfast.config.schema import rows_of
from amfast.config.tree import RouteBlock
from amfast.model.errors import ConfigError
from amfast.template.rendering import problem
from tests.support.corpus import amtool_verdicts, cases
from tests.support.nulls import with_nulls
from tests.unit.config.differences import DIFFERENT

CASES = cases()
VECTORS = Path(__file__).parents[2] / "vectors"
PRINTED = json.loads((VECTORS / "config_printed.json").read_text())
REFUSED_NULLS = json.loads((VECTORS / "config_nulls.json").read_text())
"""Where Alertmanager 0.35.1 rejects a null or crashes, by the title of the case."""
ACCEPTED = set(json.loads((VECTORS / "config_verdicts.json").read_text())["accepted"])
UNSET_NEW_KEYS = re.compile(
    r"    post_updates_to_thread: false\n|(?<=\n)(    (?:message|parse_mode): .*\n)    timeout: 0s\n"
)
"""amfast prints these keys of Slack and Telegram only if they are set, so that an older amtool can read the status."""

UNKNOWN_KEY = "not found in type"
"""How amtool says that it does not know a key, as 0.25 does of all that came later."""


OLDER = {
    "OAuth without a secret": "0.25 wants a secret for every grant",
    "a certificate file without a key": "0.25 does not look for the key of a certificate",
    "a key without a certificate": "0.25 does not look for the certificate of a key",
    "the mask of a webhook's URL": "0.25 takes a webhook's URL for no secret",
    "a webhook with a broken template": "0.25 knows no templates in URLs",
    "a webhook with an empty template": "0.25 knows no templates in URLs",
    "a webhook whose template says something wrong": "0.25 knows no templates in URLs",
    "Telegram with the global token": "0.25 looks for the token before it looks into global",
    "grouping by a name of all the world": "0.25 knows classic label names only",
    "a matcher that only the newer grammar knows": "0.25 knows the classic grammar only",
    "a null receiver": "0.25 crashes",
    "weekdays around the end of the week": "new in 0.35",
    "a Slack app that updates messages": "before 0.35 the address is validated before it is inherited",
}
"""Where an older Alertmanager has another verdict than 0.35.1, and why."""

PRINTED_DIFFERENTLY = {
    "URLs that are printed in another form": "amfast hides the values of a query, which may be tokens",
    "nulls in global": "amfast takes the default http_config for a null one, with which Alertmanager crashes",
    "Slack with its own file beside the global app": "0.35.1 lets the global token win, which was fixed after it",
    "a null receiver": "amfast leaves out a null that has no effect",
    "a year of nothing": "amfast leaves out a null that has no effect",
    "a time of nothing": "amfast leaves out a null that has no effect",
}


@pytest.fixture(scope="module")
def amtool() -> str:
    found = shutil.which("amtool")
    if found is None:
        pytest.skip("needs amtool (Debian package prometheus-alertmanager)")
    return found


def verdict(text: str) -> str:
    """Our errors, empty for none."""
    try:
        loads(text, "am.yml", template_problem=problem)
    except ConfigError as error:
        return str(error)
    return ""


def test_the_corpus_is_large_and_its_titles_are_unique() -> None:
    assert len(CASES) >= 450
    assert len({case.title for case in CASES}) == len(CASES)


def test_a_case_is_judged_as_it_should_be_and_a_bad_one_in_one_line() -> None:
    for case in CASES:
        found = verdict(case.text)
        if case.good:
            assert found == "", case.title
        else:
            place, _, text = found.partition(": ")
            assert len(found.splitlines()) == 1, case.title
            assert place.startswith("am.yml:"), case.title
            assert text.startswith(case.error), case.title
            assert "SECRET" not in found, case.title


def test_amtool_has_the_same_verdicts(amtool: str, tmp_path: Path) -> None:
    """A newer amtool has fewer unknown keys and fewer of the listed differences."""
    judged = list(zip(CASES, amtool_verdicts(amtool, tmp_path, [case.text for case in CASES]), strict=True))
    known = [(case, theirs) for case, theirs in judged if UNKNOWN_KEY not in (theirs or "")]
    # Event outputs have changed with each version, and only the recorded verdicts have today's.
    known = [(case, theirs) for case, theirs in known if "event_recorder" not in case.text]
    different = {case.title for case, theirs in known if (theirs is None) != (verdict(case.text) == "")}
    assert different - set(OLDER) <= set(DIFFERENT)
    assert len(known) >= 300


def test_amfast_accepts_what_alertmanager_0_35_accepts() -> None:
    good = {case.title for case in CASES if case.good}
    assert (ACCEPTED - good, good - ACCEPTED) == (set(), set(DIFFERENT))


def test_a_null_is_rejected_where_alertmanager_0_35_rejects_it() -> None:
    different = {
        (place, ours)
        for text, (title, place) in with_nulls().items()
        if title not in DIFFERENT and (ours := verdict(text) != "") != (place in REFUSED_NULLS.get(title, ()))
    }
    assert {place for place, ours in different if ours} == set()
    # Alertmanager crashes with the first. The names of event outputs are optional here.
    accepted = {place for place, _ in different if not re.fullmatch(r"event_recorder\..*\.name", place)}
    assert accepted == {"global.http_config"}


def test_a_configuration_is_printed_as_by_alertmanager_0_35() -> None:
    """The vectors were printed by its status API; the receiver ``r`` is not used, so that it is not built."""
    for title, vector in PRINTED.items():
        ours = loads(vector["text"], "am.yml").original
        assert "SECRET" not in ours, title
        theirs = UNSET_NEW_KEYS.sub(r"\1", vector["printed"])
        assert (ours == theirs) is (title not in PRINTED_DIFFERENTLY), title


def test_every_accepted_case_is_printed_in_the_vectors() -> None:
    assert set(PRINTED) == ACCEPTED


def test_secrets_are_in_no_representation() -> None:
    for case in CASES:
        if case.good:
            assert "SECRET" not in repr(loads(case.text, "am.yml"))


def test_a_file_that_is_right_says_what_amfast_cannot_do_for_the_receivers_that_are_used() -> None:
    hook = "webhook_configs: [{url: http://h, http_config: {authorization: {credentials_ref: a}}}]"
    text = f"route: {{receiver: r}}\nreceivers:\n- {{name: r, {hook}}}\n- {{name: s, {hook}}}"
    (only,) = loads(text, "am.yml").unsupported
    assert only.startswith("am.yml:3:")
    assert "receivers[0].webhook_configs[0].http_config: credentials_ref names something in a secret" in only


def test_templates_can_be_used_wherever_a_webhook_and_its_route_have_them() -> None:
    text = (
        "route: {receiver: r, labels: {a: '{{ .Status }}'}}\ntemplates: ['*.tmpl']\n"
        "receivers: [{name: r, webhook_configs: [{url: 'http://h/{{ .Status }}', payload: {a: '{{ .Status }}'}}]}]"
    )
    assert loads(text, "am.yml").unsupported == ()


def test_keys_of_a_route_are_all_described() -> None:
    assert all(row.about for row in rows_of(RouteBlock))
