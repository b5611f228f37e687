from amfast._ext.alerts.grouping import GroupRows

def any_labels(group: GroupRows) -> dict[str, str]:
    """Return the labels of one of a group's alerts. They are empty if the group is."""
