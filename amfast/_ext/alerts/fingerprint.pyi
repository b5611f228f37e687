from collections.abc import Mapping

def label_fingerprint(labels: Mapping[str, str]) -> int:
    """Return FNV-1a (64 bit) over name, 0xFF, value, 0xFF of each label.

    ``labels`` must iterate in name order. Raises UnicodeEncodeError for a lone surrogate.
    See docs/development/alertmanager/api.md, Times and fingerprints.
    """

def alert_hash(labels: Mapping[str, str]) -> int:
    """Return the hash that log entries keep: xxHash64, seed 0, over name, 0xFF, value, 0xFF of each label.

    See docs/development/alertmanager/notify.md, Deduplication.
    """
