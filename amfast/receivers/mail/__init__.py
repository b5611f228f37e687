"""The parts of the email receiver (``receivers/email.py``): the content of a mail, and SMTP connections.

Begin with ``client.py``, the interface between the two. ``content.py`` renders a mail and ``mime.py`` encodes it.
``pool.py`` sends it on a connection of ``connection.py``, and ``errors.py`` explains the server's refusals.
"""
