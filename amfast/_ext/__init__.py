"""The compiled modules, in folders by subject."""
