"""The program ``amfast-tool``: commands for people who run a node. Called as ``amtool``, it prints what amtool does.

Begin with ``commands.py``, which lists the commands and shows how to add one. ``program.py`` runs one from the command
line, ``call.py`` has what each is given, and ``api.py`` talks to the node.
"""
