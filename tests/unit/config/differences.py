"""The cases of the corpus in which we differ from Alertmanager on purpose."""

DIFFERENT = {
    "a month that does not exist": "0.34 accepts it, and its files must still start a node",
    "events to an output without a name": "0.34 knows no names, and its files must still start a node",
    "months around the end of the year": "merged in Alertmanager after 0.35.1",
    "Discord with a colour": "merged in Alertmanager after 0.35.1",
}
"""What amfast accepts and Alertmanager 0.35.1 rejects, by the title of the case, and why."""
