"""The version of Alertmanager whose behaviour this node shows to the outside."""

from typing import Final

from amfast import __version__

REFERENCE_VERSION: Final = "0.35.1"
"""Shown where clients look for a version they know. It is the newest whose files and flags the node takes."""

KNOWN_VERSIONS: Final = ("0.34.", "0.35.")
"""Alertmanagers whose version begins with one of these have the API that ``amfast-tool`` expects."""

USER_AGENT: Final = f"Alertmanager/{REFERENCE_VERSION}"
"""How a node names itself to receivers."""

API_VERSION: Final = f"{REFERENCE_VERSION}+amfast.{__version__.replace('+', '.')}"
"""What the status API and ``build_info`` show. Dashboards choose by it how to talk to the API, so the
reference's version leads; ours follows where semantic versioning puts what does not count for comparing."""
