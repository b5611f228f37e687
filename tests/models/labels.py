"""The order of label sets, as it is defined."""

from amfast.model.labels import Labels


def compare_labels(a: Labels, b: Labels) -> int:
    """Order of label sets: fewer labels first, then by the sorted union of names.

    At the first difference the set that lacks the name is the smaller, else the smaller value decides
    (docs/development/alertmanager/notify.md, Order within a group).
    """
    if len(a) != len(b):
        return -1 if len(a) < len(b) else 1
    for (a_name, a_value), (b_name, b_value) in zip(a.items(), b.items(), strict=True):
        if a_name != b_name:  # the set holding the earlier name has what the other lacks
            return 1 if a_name < b_name else -1
        if a_value != b_value:
            return -1 if a_value < b_value else 1
    return 0
