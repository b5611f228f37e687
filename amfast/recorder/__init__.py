"""Records what happens in the node to the outputs of ``event_recorder`` (docs/events.md)."""
