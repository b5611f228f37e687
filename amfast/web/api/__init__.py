"""The handlers of the API, and the readers of their requests.

Begin with ``v2.py``, which does what all operations have in common. Each resource has a module of its name, such as
``alerts.py``. ``filters.py`` reads queries, and ``json_in.py`` bodies other than those with alerts.
"""
