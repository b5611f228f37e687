"""The good configurations of the corpus again, each time with another of their values null."""

from collections.abc import Iterator

import yaml

from tests.support.corpus import cases


def with_nulls() -> dict[str, tuple[str, str]]:
    """Each text once, with the title of its case and the name of the place that is null."""
    found: dict[str, tuple[str, str]] = {}
    for case in cases():
        root = next(yaml.compose_all(case.text, Loader=yaml.SafeLoader), None) if case.good else None
        for place in _each_null(root):
            found.setdefault(yaml.serialize(root), (case.title, place))
    return found


def _each_null(node: yaml.Node | None) -> Iterator[str]:
    """Make one value below the node null at a time, and say which, until asked for the next."""
    if not isinstance(node, yaml.MappingNode | yaml.SequenceNode):
        return
    null = yaml.ScalarNode("tag:yaml.org,2002:null", "null")
    for index, one in enumerate(node.value):
        in_mapping = isinstance(node, yaml.MappingNode)
        name, value = (one[0].value, one[1]) if in_mapping else (f"[{index}]", one)
        node.value[index] = (one[0], null) if in_mapping else null
        yield name
        node.value[index] = one
        yield from (f"{name}.{rest}" for rest in _each_null(value))
