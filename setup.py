"""The list of compiled extensions; everything else about the package is in pyproject.toml.

AMFAST_BUILD chooses the variant: unset for production, ``debug`` for bounds checks and assertions,
``asan`` for the address and undefined-behaviour sanitizers, ``quick`` to try the packaging only, ``none`` to
compile nothing, for a checkout where ``make build`` does that. With CYTHON_CACHE_DIR, C that was made before is taken
from there.
"""

import os
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from itertools import chain
from pathlib import Path

from Cython.Build import cythonize
from setuptools import Extension, setup
from setuptools.command.build_ext import build_ext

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


class Build(build_ext):
    """Beside its source each module gets a file of its own, so that a change to one compiles and links only that.

    A wheel has one library of all, which `amfast/_ext/__init__.py` finds: a start takes 8 ms less, and 1 MiB.
    """

    def finalize_options(self) -> None:
        modules = self.distribution.ext_modules
        if modules and not (self.inplace or self.editable_mode):
            library = Extension(
                "amfast._ext.modules",
                list(chain.from_iterable(module.sources for module in modules)),
                extra_compile_args=COMPILE_FLAGS[VARIANT],
                extra_link_args=LINK_FLAGS.get(VARIANT, []),
            )
            self.distribution.ext_modules = [library]
        super().finalize_options()

    def build_extension(self, extension: Extension) -> None:
        """Compile the sources of the library side by side, as those of single modules are."""
        if len(extension.sources) > 1:
            with ThreadPoolExecutor(JOBS) as pool:
                objects = chain.from_iterable(
                    pool.map(partial(self._compile, extension), sorted(extension.sources))
                )
                extension.extra_objects = extension.depends = list(objects)
            extension.sources = []
        super().build_extension(extension)

    def _compile(self, extension: Extension, source: str) -> list[str]:
        return self.compiler.compile(
            [source],
            output_dir=self.build_temp,
            include_dirs=extension.include_dirs,
            extra_postargs=extension.extra_compile_args,
        )


setup(
    ext_modules=cythonize(
        extensions, compiler_directives=DIRECTIVES, nthreads=JOBS, cache="CYTHON_CACHE_DIR" in os.environ
    ),
    options={"build_ext": {"parallel": JOBS}},
    cmdclass={"build_ext": Build},
)
