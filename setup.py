"""The list of compiled extensions; everything else about the package is in pyproject.toml.

AMFAST_BUILD chooses the variant: unset for production, ``debug`` for bounds checks and assertions,
``asan`` for the address and undefined-behaviour sanitizers, ``quick`` for no optimization, ``none`` to
compile nothing, for a checkout where ``make build`` does that. With CYTHON_CACHE_DIR, C that was made before is taken
from there.
"""

import gc
import os
from pathlib import Path

from Cython.Build import cythonize
from setuptools import Extension, setup

VARIANT = os.environ.get("AMFAST_BUILD", "")
CHECKED = VARIANT in ("debug", "asan")

COMPILE_FLAGS = {
    "": ["-O2", "-g0"],
    "quick": ["-O0", "-g0"],
    "debug": ["-O0", "-g", "-DCYTHON_WITHOUT_ASSERTIONS=0"],
    "asan": ["-O1", "-g", "-fsanitize=address,undefined", "-fno-omit-frame-pointer"],
}
LINK_FLAGS = {"asan": ["-fsanitize=address,undefined"]}

DIRECTIVES = {
    "language_level": 3,
    "boundscheck": CHECKED,
    "wraparound": False,
    "initializedcheck": CHECKED,
    "cdivision": True,
    "auto_pickle": False,
    "autotestdict": False,
    # Cython's own type of function would be compiled anew for each module, so functions are Python's built-in ones.
    # These show a signature, which stubtest compares with the stubs, only if their docstring begins with it.
    "binding": False,
    "embedsignature": True,
    "embedsignature.format": "clinic",
}

sources = [] if VARIANT == "none" else sorted(Path("amfast/_ext").rglob("*.pyx"))
# The largest come first, so that no core works long after the others.
sources.sort(key=lambda source: -source.stat().st_size)
extensions = [
    Extension(
        ".".join(source.with_suffix("").parts),
        [str(source)],
        extra_compile_args=COMPILE_FLAGS[VARIANT],
        extra_link_args=LINK_FLAGS.get(VARIANT, []),
    )
    for source in sources
]

JOBS = os.cpu_count() or 1

# By default, Cython would spend a sixth of its time looking through its trees for cycles.
gc.set_threshold(100_000)

# From Python 3.14 on, the processes that Cython starts import this file.
if __name__ == "__main__":
    setup(
        ext_modules=cythonize(
            extensions, compiler_directives=DIRECTIVES, nthreads=JOBS, cache="CYTHON_CACHE_DIR" in os.environ
        ),
        options={"build_ext": {"parallel": JOBS}},
    )
