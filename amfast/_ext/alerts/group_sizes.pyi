from amfast._ext.alerts.grouping import GroupRows

def text_bytes(group: GroupRows) -> int:
    """Return how many bytes the labels, annotations and URLs of a group's alerts have as JSON."""

def any_labels(group: GroupRows) -> dict[str, str]:
    """Return the labels of one of a group's alerts. They are empty if the group is."""
