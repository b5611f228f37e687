"""The handlers of the API, and the readers of their requests."""
