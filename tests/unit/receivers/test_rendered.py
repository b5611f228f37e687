"""Values with templates in their texts, and what rendered texts mean."""

import json
import re
from types import MappingProxyType

import pytest
from hypothesis import given
from hypothesis import strategies as st

from amfast.receivers import rendered as module
from amfast.receivers.rendered import VALUES_MAX, render_deeply
from amfast.template import gojson


def rendered(text: str) -> object:
    return render_deeply("template", lambda _: text)


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("plain words", "plain words"),
        ("", None),
        ("~", None),
        ("3", 3),
        ("-0x10", -16),
        ("1.10", 1.1),
        ("yes", True),
        ("off", False),
        ('"yes"', "yes"),
        ("'3'", "'3'"),
        ("2026-01-02", "2026-01-02"),
        ("[1, two, ~]", [1, "two", None]),
        ('{"a": "x: y", "b": ["3"]}', {"a": "x: y", "b": ["3"]}),
        ("a: b", {"a": "b"}),
        ("a: b: c", "a: b: c"),
        ("{1: a, yes: b, ~: c, d: e}", {"d": "e"}),
        ("# meant\na: 1 # too\nb: [2]", {"a": 1, "b": [2]}),
        ('["#ops"]\n', ["#ops"]),
        ("[{<<: {a: 1, b: 2}, b: 3}, {b: 3, <<: {b: 2}}]", [{"a": 1, "b": 3}, {"b": 2}]),
        ("{<<: [{a: 1}, {a: 2, b: 2}]}", {"a": 1, "b": 2}),
        ("{<<: 1}", "{<<: 1}"),
        ("{[a]: 1}", "{[a]: 1}"),
        ("&a [*a]", "&a [*a]"),
        ("1e400", "1e400"),
        ("a\n---\nb: 1", "a\n---\nb: 1"),
        ("tab\there\x00", "tab\there\x00"),
    ],
)
def test_a_rendered_text_is_read_as_yaml(text, value):
    assert rendered(text) == value


@pytest.mark.parametrize(
    "text",
    [
        "[FIRING:1] DiskFull",
        "[FIRING:1]  ",
        "[RESOLVED] ",
        "[prod] DiskFull",
        "[prod] [db]",
        "[prod] #42",
        "{job=node} is down",
        "#ops",
        "3 # of disks",
        "a: 1\n---\n[",
        "Labels:\n - pod = a\nSource: x\nLabels:\n - pod = b\nSource: y\n",
    ],
)
def test_a_text_of_which_yaml_would_lose_a_part_stays_a_text(text):
    assert rendered(text) == text


def test_texts_are_rendered_at_any_depth_and_in_names():
    value = MappingProxyType(
        {"k": ("a", 1, None, True, 1.5, MappingProxyType({"n": "3"})), 7: "dropped", True: "too"}
    )
    assert render_deeply(value, lambda text: f"{text}{text}") == {
        "kk": ["aa", 1, None, True, 1.5, {"nn": 33}]
    }


def test_a_name_stays_a_text_whatever_it_renders_to():
    assert render_deeply(MappingProxyType({"k": "v"}), lambda _: "1") == {"1": 1}


def test_a_few_aliases_do_not_become_a_world_of_values():
    bomb = "[&a [1,1,1,1,1,1,1,1,1,1], &b [" + ",".join(["*a"] * 100) + "], [" + ",".join(["*b"] * 500) + "]]"
    assert VALUES_MAX < 500 * 1000
    assert rendered(bomb) == bomb


@given(
    st.recursive(
        st.none()
        | st.booleans()
        | st.integers(-(1 << 63), (1 << 63) - 1)
        | st.text(st.characters(codec="ascii")),
        lambda inner: (
            st.lists(inner, max_size=4) | st.dictionaries(st.text("abc{}:", max_size=4), inner, max_size=4)
        ),
    ).filter(lambda value: not isinstance(value, str))
)
def test_json_in_a_text_becomes_its_value(value):
    assert rendered(json.dumps(value)) == value


@given(st.text(max_size=60) | st.text("[]{}&*a:- \n'\"!<,?|>%@`#", max_size=60))
def test_any_text_means_something(text):
    json.dumps(rendered(text))


_ODD = '\\"/\b\t ~\x7f\x80\x85\x9f\xa0\u2027\u2028\u2029\u202a\ufefe\ufeff\uff00\ufffd\ufffe\uffff😀<'
_TEXTS = st.text(max_size=5) | st.text(_ODD, max_size=5)
_NAMES = st.text(max_size=3) | st.sampled_from(["<<", "a" * 499, "a" * 600, "a" * 1100])
_MAPS = st.dictionaries(_TEXTS, _TEXTS, max_size=3)


@given(st.lists(st.dictionaries(_NAMES, _TEXTS | _MAPS | st.integers(), max_size=4), max_size=3))
def test_alerts_in_json_are_read_quickly_and_as_yaml(alerts):
    is_read_as_yaml(gojson.encode(alerts))


@pytest.mark.parametrize("odd", _ODD)
def test_odd_characters_in_alerts_are_read_as_in_yaml(odd):
    is_read_as_yaml(f'[{{"a":"{odd}"}}]')
    is_read_as_yaml(f'[{{"{odd}":{{"{odd}":"a"}}}}]')


@pytest.mark.parametrize(
    "text", ["0", "10", "00", "010", "-1", "9" * 18, "9" * 19, "9" * 30, "1_0", "[]", "[ ]", "٣"]
)
def test_numbers_are_read_as_in_yaml(text):
    is_read_as_yaml(text)


def is_read_as_yaml(text):
    quickly = rendered(text)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(module, "_ALERT", re.compile("never"))
        patch.setattr(module, "_PLAIN_JSON", re.compile("never"))
        assert quickly == rendered(text)


def test_alerts_in_json_are_not_left_to_yaml(monkeypatch):
    monkeypatch.setattr(module, "compose", None)
    alerts = [{"labels": {"a": 'é \\ " \n <'}, "annotations": {}, "status": "firing"}] * 2
    assert rendered(gojson.encode(alerts)) == alerts
