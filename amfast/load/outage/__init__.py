"""``amfast-load outage`` plays an outage, and says whether everybody was notified, once and in time."""
