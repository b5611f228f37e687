"""The cases of the corpus in which we differ from Alertmanager on purpose."""

DIFFERENT = {
    "a null receiver": "Alertmanager takes a receiver of no name, which nothing can refer to",
    "a year of nothing": "Alertmanager takes the year zero for it",
    "a time of nothing": "Alertmanager takes a time of no length for it",
}
"""Where amfast's verdict is not that of Alertmanager 0.34, by the title of the case, and why."""
