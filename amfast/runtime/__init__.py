"""What all parts need to run: the clock, tasks, pauses, name lookups, TLS contexts and spans."""
