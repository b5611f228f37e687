"""Plans that once showed a fault are written out in ``plans/``, so that no change to a scenario alters them.

A file has one fault, and a document for each plan that showed it. A tag names a class of ``plan.py``.
``python -m tests.blackbox.kept_plans SCENARIO SEED`` prints the document for a run that has failed.
"""

import sys
from dataclasses import fields, is_dataclass
from pathlib import Path
from typing import Any, Final

import yaml

from tests.blackbox import plan as classes
from tests.blackbox.plan import Plan, Setup
from tests.blackbox.report import draw
from tests.blackbox.spans import Span

FILES: Final = sorted(Path(__file__).with_name("plans").glob("*.yml"))


class _Loader(yaml.SafeLoader):
    def construct_tagged(self, name: str, node: yaml.Node) -> object:
        if name == "Span":
            return Span(*self.construct_sequence(node))
        values = self.construct_mapping(node, deep=True)
        if name != "Plan":
            values = {
                key: tuple(value) if isinstance(value, list) else value for key, value in values.items()
            }
        return getattr(classes, name)(**values)


class _Dumper(yaml.SafeDumper):
    def represent_data(self, data: Any) -> yaml.Node:
        self.alias_key = None
        if isinstance(data, Span):
            return self.represent_sequence("!Span", data, flow_style=True)
        if not is_dataclass(data):
            return super().represent_data(data)
        values = {
            field.name: value
            for field in fields(data)
            if (value := getattr(data, field.name)) not in (field.default, [])
        }
        return self.represent_mapping(
            f"!{type(data).__name__}", values, flow_style=not isinstance(data, Plan | Setup)
        )


_Loader.add_multi_constructor("!", _Loader.construct_tagged)


def read(text: str) -> list[tuple[Plan, int]]:
    """Return each plan with the seed for what it leaves open."""
    return [(document["plan"], document["seed"]) for document in yaml.load_all(text, _Loader)]


def written(plan: Plan, seed: int) -> str:
    """Return the document of a plan, without the values that are defaults."""
    return yaml.dump(
        {"seed": seed, "plan": plan}, Dumper=_Dumper, sort_keys=False, explicit_start=True, width=160
    )


if __name__ == "__main__":
    sys.stdout.write(written(draw(sys.argv[1], int(sys.argv[2])), int(sys.argv[2])))
