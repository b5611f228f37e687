"""The allocator, Python's lock and the event loop, as compiled code sees them."""
