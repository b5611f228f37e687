"""amfast's ``dataclass`` makes the same classes as the standard one, and compiles their methods late."""

import copy
import dataclasses
import inspect
import pickle
import pkgutil
import weakref
from dataclasses import KW_ONLY, FrozenInstanceError, asdict, field, replace
from importlib import import_module
from types import FunctionType
from typing import ClassVar

import pytest

import amfast
from amfast.config.load import loads
from amfast.config.receivers.common import HttpIntegration
from amfast.model.dataclass import dataclass

METHODS = ("__init__", "__repr__", "__eq__", "__hash__")
BOTH = pytest.mark.parametrize("decorator", [dataclasses.dataclass, dataclass], ids=["standard", "amfast"])
OPTIONS = [
    {},
    {"frozen": True},
    {"frozen": True, "eq": False},
    {"frozen": True, "repr": False},
    {"frozen": True, "weakref_slot": True},
    {"frozen": True, "order": True},
    {"frozen": True, "slots": False},
    {"eq": False},
    {"unsafe_hash": True},
]


@dataclass(frozen=True, slots=True)
class Pager:
    number: int
    owner: str = "nobody"


def account_class(decorator, **options):
    """A class with each kind of field."""

    @decorator(**{"slots": True, **options})
    class Account:
        kind: ClassVar[str] = "account"

        name: str
        password: str = field(default="", repr=False)
        teams: tuple = field(default_factory=tuple)
        upper: str = field(init=False)
        logins: list = field(default_factory=list, init=False, compare=False)
        version: int = field(default=1, init=False)
        _: KW_ONLY
        note: str = field(default="", hash=False)

        def __post_init__(self):
            object.__setattr__(self, "upper", self.name.upper())

    return Account


def outcome(action):
    try:
        return action()
    except (TypeError, FrozenInstanceError) as error:
        return type(error)


def behaviour(account_type):
    ann = account_type("ann", "secret", ("db",), note="on call")
    twin = account_type(name="ann", password="secret", teams=("db",), note="on call")
    twin.logins.append("today")
    return {
        "values": [asdict(ann), asdict(account_type("bob")), asdict(replace(ann, name="eve"))],
        "copies": [asdict(copy.copy(twin)), asdict(copy.deepcopy(twin))],
        "text": repr(ann).replace(hex(id(ann)), ""),
        "equal": [ann == twin, ann != twin, ann == replace(ann, password=""), ann == "ann"],
        "order": outcome(lambda: ann < account_type("bob")),
        "hash": outcome(lambda: hash(ann) == object.__hash__(ann) or hash(ann)),
        "positions": account_type.__match_args__,
        "too few": outcome(account_type),
        "too many": outcome(lambda: account_type("ann", "", (), "note")),
        "not a parameter": outcome(lambda: account_type("ann", version=2)),
        "weak": outcome(lambda: weakref.ref(ann)() is ann),
        "dictionary": hasattr(ann, "__dict__"),
        "assigned": outcome(lambda: setattr(ann, "name", "eve")),
        "deleted": outcome(lambda: delattr(ann, "name")),
    }


def parameters(cls):
    return [
        (parameter.name, parameter.kind, parameter.default is parameter.empty)
        for parameter in inspect.signature(cls).parameters.values()
    ]


@pytest.mark.parametrize("options", OPTIONS, ids=str)
def test_a_class_behaves_as_with_the_standard_decorator(options):
    ours, standard = account_class(dataclass, **options), account_class(dataclasses.dataclass, **options)
    assert behaviour(ours) == behaviour(standard)
    assert parameters(ours) == parameters(standard)


def test_a_method_is_compiled_at_its_first_use_and_then_is_an_ordinary_function():
    account_type = account_class(dataclass, frozen=True)

    def compiled():
        return [name for name in METHODS if isinstance(vars(account_type)[name], FunctionType)]

    assert compiled() == []
    ann = account_type("ann")
    assert compiled() == ["__init__"]
    assert len({ann, account_type("ann")}) == 1
    assert compiled() == ["__init__", "__eq__", "__hash__"]


@BOTH
def test_methods_that_a_class_defines_are_kept(decorator):
    @decorator(frozen=True, slots=True)
    class Token:
        text: str

        def __repr__(self):
            return "<secret>"

        def __hash__(self):
            return 7

    assert (repr(Token("a")), hash(Token("a")), Token("a") == Token("b")) == ("<secret>", 7, False)


def test_a_subclass_has_its_own_methods_whichever_class_is_used_first():
    @dataclass(frozen=True, slots=True)
    class Phone(Pager):
        country: str = "fr"

    class Spare(Pager):
        pass

    assert Spare(1) != Pager(1) != Phone(1) != Phone(1, country="de")
    assert repr(Phone(1)).endswith("Phone(number=1, owner='nobody', country='fr')")
    with pytest.raises(FrozenInstanceError):
        Phone(1).country = "de"


def test_a_frozen_value_can_be_sent_to_another_process():
    assert pickle.loads(pickle.dumps(Pager(1, "ann"))) == Pager(1, "ann")


@BOTH
def test_a_kind_of_receiver_may_use_either_decorator(decorator):
    @decorator(frozen=True, slots=True)
    class PigeonConfig(HttpIntegration):
        to: str = ""

    assert replace(PigeonConfig(to="ann"), to="bob") == PigeonConfig(True, None, "bob")


def test_every_method_of_every_dataclass_compiles():
    """The standard decorator finds a field without a default after one with a default at once, and ours would not."""
    names = [module.name for module in pkgutil.walk_packages(amfast.__path__, "amfast.")]
    members = {
        member for name in names for member in vars(import_module(name)).values() if type(member) is type
    }
    classes = list(filter(dataclasses.is_dataclass, members))
    assert len(classes) > 200
    for cls in classes:
        for name in METHODS:
            getattr(cls, name)


def test_a_loaded_configuration_cannot_be_changed():
    config = loads("route: {receiver: team}\nreceivers: [{name: team}]\n", "alertmanager.yml")
    with pytest.raises(FrozenInstanceError):
        config.route.receiver = "other"
