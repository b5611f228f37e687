"""The files of the data folder: snapshots, the journals beside them, and the file of alerts (docs/reference/files.md).

Begin with ``folder.py``, which locks the folder and starts the writers. ``snapshot.py`` and ``journal.py`` keep the
silences and the notification log, ``alerts.py`` and ``recent_alerts.py`` the alerts. All of them reach the disk through
``disk.py``, which the simulator replaces.
"""
