"""The read side of the API: lists, counts and summaries of the alerts and groups of this node."""
