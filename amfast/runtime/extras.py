"""Imports the optional packages, the extras, that only some configurations need."""

import sys
from importlib import import_module

from amfast.model.errors import AmfastError

__all__ = ["load", "way_to"]


def load(extra: str, needs: str, *modules: str) -> None:
    """Import the modules of an extra while a configuration is loaded, so that no notification has to.

    Raises AmfastError, whose text begins with ``needs``, such as "tracing needs opentelemetry".
    """
    for module in modules:
        try:
            import_module(module)
        except ModuleNotFoundError:
            raise AmfastError(f"{needs}: {way_to(extra)}") from None
        except Exception as error:
            reason = f"{type(error).__name__}: {error}".partition("\n")[0]
            advice = f"restart the node if it was just upgraded, or install it again: {way_to(extra)}"
            raise AmfastError(f"{needs}, which cannot be loaded ({reason}); {advice}") from error


def way_to(extra: str) -> str:
    """Return the advice on installing an extra, for an error message."""
    if __file__.startswith("/bundle/"):  # Nothing can be added to the bundle of packaging/program.
        return f"this program comes without it, amfast installed by pip can have it as the extra [{extra}]"
    # The command names this Python, because for another one pip would install a different package called amfast.
    return f"{sys.executable} -m pip install 'amfast[{extra}]'"
