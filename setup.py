"""The list of compiled extensions; everything else about the package is in pyproject.toml.

AMFAST_BUILD chooses the variant: unset for production, ``debug`` for bounds checks and assertions,
``asan`` for the address and undefined-behaviour sanitizers, ``quick`` for no optimization, ``none`` to
compile nothing, for a checkout where ``make build`` does that. With CYTHON_CACHE_DIR, C that was made before is taken
from there.
"""

import os
from pathlib import Path

from Cython.Build import cythonize
from setuptools import Extension, setup

VARIANT = os.environ.get("AMFAST_BUILD", "")
CHECKED = VARIANT in ("debug", "asan")

COMPILE_FLAGS = {
    "": ["-O3", "-g0"],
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
    "embedsignature": False,
}

sources = [] if VARIANT == "none" else sorted(Path("amfast/_ext").rglob("*.pyx"))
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

# From Python 3.14 on, the processes that Cython starts import this file.
if __name__ == "__main__":
    setup(
        ext_modules=cythonize(
            extensions, compiler_directives=DIRECTIVES, nthreads=JOBS, cache="CYTHON_CACHE_DIR" in os.environ
        ),
        options={"build_ext": {"parallel": JOBS}},
    )
