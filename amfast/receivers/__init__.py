"""The integrations that deliver notifications, with one module for each kind.

Begin with ``discord.py``, a small kind, and docs/development/adding-a-receiver.md. ``factory.py`` builds the
integrations of a receiver. Each call of one is a single attempt: queues and retries are in ``notify/``.

The base classes build on each other. ``notifier.py`` makes the data of templates and masks secrets in errors,
``sender.py`` adds HTTP, and ``pager.py`` sends what it can when a template fails or the service refuses the content.
``chat.py`` adds notices, which ``markups.py`` escapes. What the rest of the node knows of a kind is declared with its
keys, in ``config/receivers/``.

``texts.py`` renders templates, ``fallback_texts.py`` replaces those that fail, and ``limits.py`` fits a text to a
service's size. A parameter ``fallback`` is such a ``FallbackTexts``, and has nothing to do with fallback receivers.
``built.py`` keeps a large group's texts for a retry, and ``memory.py`` says what making a message can take.
``requests.py`` builds requests, ``payload.py`` reads answers, and ``hints.py`` adds to an error the key that mends it.

**A message costs what it shows.** Templates stop once a text has passed its service's limit, and the object of an alert
is made only when a template reads it. A webhook's message is put together from stored JSON, and a large one only while
the socket takes it (``client/body.py``). HTTP and mail (``mail/pool.py``) both keep their connections.
"""
