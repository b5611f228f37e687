"""A failed assertion in a helper module shows its values, as one in a test does."""

import sys

# Programs such as ``python -m tests.blackbox`` run without pytest.
if pytest := sys.modules.get("pytest"):
    pytest.register_assert_rewrite("tests.support", "tests.unit")
