"""The compiled modules, in folders by subject.

Each module has its code in a ``.pyx``, and its interface for Python, with the documentation, in a ``.pyi``. A
``.pxd`` declares what other compiled modules may use; one without a ``.pyx`` is a header of inline functions. Begin
with ``alerts/table.pxd``.

An array's ``size`` is the number of elements in use, and its ``room`` is its capacity. ``NOTHING`` is the number that
no record has. A ``pair`` is an interned name with its value, and ``notes`` are annotations. On C integers, ``//`` and
``%`` round towards zero.
"""
