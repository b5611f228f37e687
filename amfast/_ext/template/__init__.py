"""Text functions that templates spend their time in."""
