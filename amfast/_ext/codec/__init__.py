"""JSON, times, protobuf and hashes.

Begin with ``scan.pxd`` for reading JSON, ``instant.pxd`` for times, and ``pb.pyi`` for the messages of Alertmanager's
files and gossip. ``silence_records.pyx`` and ``log_records.pyx`` work on such messages without decoding them.
"""
