"""Runs ``amfast-load outage`` with Alertmanager's default timers, in 18 minutes. Flags are passed on to it."""

from outage import side_by_side

if __name__ == "__main__":
    # No phase may be shorter than group_interval and the tolerance. The nodes work for about a minute from
    # seconds 0, 310, 465 and 620 on, so a second cluster that begins 80 s later works while the first one waits.
    side_by_side("--group-wait=30s", "--group-interval=5m", "--peer-timeout=15s", "--phase=310s", apart_s=60)
