"""The programs beside the node. No node imports anything from here.

``tool/`` is ``amfast-tool``, and ``load/`` is ``amfast-load``. Three commands of the tool have folders of their own:
``replay/``, ``shadow/`` and ``configtest/``. Each runs the daemon's own ``App`` without files, peers and server
(``App.start_dry``), on the time of ``virtual/``.
"""
