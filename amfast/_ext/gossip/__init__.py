"""Memberlist's protocol: its messages, the table of members, probes and acks, and UDP in bulk.

Begin with ``Core`` in ``swim.pyi``, which does no I/O. A datagram comes from ``udp.pyx``, is split by ``unpack.pyx``
and decoded by ``wire.pyx``, and changes the members by the rules in ``state.pyx``. Answers leave through
``frame.pyx`` and ``send_buffer.pyx``. ``stream.pyx`` reads and wraps the messages of TCP. ``driver.pyx`` has the
callbacks through which the event loop runs the core.
"""
