"""amfast: a drop-in Alertmanager node with a native core."""

try:
    from amfast._version import __branch__, __date__, __revision__, __version__
except ImportError:  # a checkout that was not built yet
    __version__, __revision__, __branch__, __date__ = "0.9.0.dev0", "unknown", "", ""

__all__ = ["__branch__", "__date__", "__revision__", "__version__"]
