"""Records in a database what fired, who was notified, what failed and what was muted."""
