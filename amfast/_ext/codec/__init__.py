"""JSON, times, protobuf and hashes."""
