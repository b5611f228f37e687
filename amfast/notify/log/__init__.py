"""The notification log: Alertmanager's entries as files and peers have them. Begin with ``nflog.py``."""
