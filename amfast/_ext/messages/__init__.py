"""The JSON of alerts in notifications and in the history."""
