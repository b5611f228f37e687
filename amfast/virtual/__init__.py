"""An event loop, clocks and disks on virtual time, on which replays and the simulator run whole nodes."""
