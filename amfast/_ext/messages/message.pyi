from collections.abc import Mapping

def json_text(text: str) -> bytes:
    """Encode a text as JSON that is safe inside HTML. Raises UnicodeEncodeError for a lone surrogate."""

def json_labels(labels: Mapping[str, str]) -> bytes:
    """Encode labels as a JSON object, in their order."""
