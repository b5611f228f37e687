"""A list is read while it arrives, wherever the network cuts it."""

import json

import pytest

from amfast.programs.tool import formats
from amfast.programs.tool.list_parser import ListParser

ITEMS = [{"labels": {"city": "K\u00f6ln ]", "n": str(number)}} for number in range(3)]


def parsed(data, size):
    items = []
    parser = ListParser(items.append)
    for start in range(0, len(data), size):
        parser.feed(data[start : start + size])
    return items, parser.is_complete


@pytest.mark.parametrize("size", [1, 2, 7, 1000])
@pytest.mark.parametrize("items", [[], ITEMS])
@pytest.mark.parametrize("indent", [None, 2])
def test_the_items_are_the_same_in_parts_of_any_size(items, size, indent):
    assert parsed(json.dumps(items, ensure_ascii=False, indent=indent).encode() + b"\n", size) == (
        items,
        True,
    )


@pytest.mark.parametrize("data", [b"", b"<html>", b'[{"a": 1}, {"a"', b'[{"a": 1}'])
def test_what_is_no_whole_list_is_not_complete(data):
    assert not parsed(data, 3)[1]


@pytest.mark.parametrize("count", [0, 1, 200, 201, 1000])
def test_a_list_that_is_written_in_parts_is_the_same_line(count):
    values, parts = [{"summary": f"<{number}>"} for number in range(count)], []
    formats.write_json_list(values, parts.append)
    assert "".join(parts) == formats.json_line(values)
