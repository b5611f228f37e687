"""Posted alerts: their parser, the table that holds them, its index by group, and snapshots of groups.

Begin with the structs in ``table.pxd``. A body passes through ``alert_parser.pyx``, which interns its texts in
``pool.pyx`` and calls ``Table.report``. ``grouping.pyx`` puts the row into its groups, and ``snapshot.pyx`` copies a
group for a flush. ``alert_rows.pyx`` and ``episodes.pyx`` save and restore the table.
"""
