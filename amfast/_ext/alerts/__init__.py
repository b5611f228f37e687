"""Posted alerts: their parser, the table that holds them, its index by group, and snapshots of groups."""
