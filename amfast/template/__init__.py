"""Go templates: the language of notification texts, its functions and its default templates.

Begin with ``rendering.py``, whose ``Renderer`` is what receivers use, and ``data.py``, which is what templates see,
with the alerts of ``alert_lists.py``.
A text goes through ``lexer.py`` and ``parser.py`` into a tree of ``nodes.py``. For HTML, ``html/`` adds escapers to
that tree. ``compiler.py`` and ``expressions.py`` turn it into a Python function, which ``templates.py`` caches and
runs within the limits of ``meter.py``. The generated code calls the helpers of ``access.py`` and ``sites.py``.

``values.py`` says how Go's values look in Python. ``builtin.py`` has the functions of the language, and
``functions.py`` those of Alertmanager. Most other modules do the job of a part of Go's standard library.
"""
