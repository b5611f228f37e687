"""What a node tells those who ask: ``queries/`` lists, ``explain/`` says why, and ``answers/`` adds what peers know.

Nothing here changes what is notified, and all of it sees delivery only through ``notify/reading/``.
"""
