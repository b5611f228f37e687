from amfast._ext.alerts.grouping import GroupRows

def text_bytes(group: GroupRows) -> int:
    """Return how many bytes the labels, annotations and URLs of a group's alerts have as JSON."""
