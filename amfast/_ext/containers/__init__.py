"""Hash tables, arrays and queues that other modules build on."""
