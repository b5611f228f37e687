"""The integrations that deliver notifications, with one module for each kind."""
