"""The parts of the email receiver: addresses, MIME, and SMTP connections."""
