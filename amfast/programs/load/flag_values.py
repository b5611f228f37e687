"""Reads the values of flags, and says in one line what is wrong with them."""

import argparse
from collections.abc import Callable
from typing import Any, Final, NoReturn

from amfast.model.duration import DurationError, parse_go_duration
from amfast.model.errors import AmfastError

BIG: Final = 100_000
Row = tuple[str, Callable[[str], Any], Any, str, str]
"""Name, parser, default, name of the value in the help, and help."""


class Parser(argparse.ArgumentParser):
    """Prints errors in one line."""

    def error(self, message: str) -> NoReturn:
        raise AmfastError(f"{message}; try --help")


def whole(low: int, high: int) -> Callable[[str], int]:
    def read(text: str) -> int:
        if not (text.isascii() and text.isdigit() and low <= int(text) <= high):
            raise argparse.ArgumentTypeError(f"must be a whole number from {low} to {high}, not {text!r}")
        return int(text)

    return read


def number(low: float) -> Callable[[str], float]:
    def read(text: str) -> float:
        try:
            value = float(text)
        except ValueError:
            value = float("nan")
        if not low <= value <= BIG:
            raise argparse.ArgumentTypeError(f"must be a number from {low:g} to {BIG}, not {text!r}")
        return value

    return read


def seconds(low: float) -> Callable[[str], float]:
    def read(text: str) -> float:
        try:
            value = parse_go_duration(text) / 1e9
        except DurationError as error:
            raise argparse.ArgumentTypeError(str(error)) from None
        if value < low:
            raise argparse.ArgumentTypeError(f"must be at least {low:g}s, not {text!r}")
        return value

    return read
