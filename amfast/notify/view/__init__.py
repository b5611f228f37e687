"""Gives each alert of a flush its standing, such as muted, too young or doubted. Begin with ``stages.py``."""
