"""The seed of the tests that draw their own input. ``AMFAST_SEED=$RANDOM`` has them draw other input."""

import os

SEED = int(os.environ.get("AMFAST_SEED", "1"))
