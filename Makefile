# Every target prepares what it needs: `make test` works in a fresh checkout.
# Not PYTHON, which is the user's word for the interpreter that makes .venv.
VENV_PYTHON := .venv/bin/python
# Cython keeps the C that it has made, for `make wheel` and for a return to another branch.
export CYTHON_CACHE_DIR := $(CURDIR)/build/cython
# Without bytecode, each process of the tests would compile its modules anew.
unexport PYTHONDONTWRITEBYTECODE

.PHONY: setup setup-tests build lint types ui newest bytecode check test quick-tests test-rest test-all durations cluster docs bench soak guest wheel dist constraints clean

setup: .venv/ready-dev

# Only what a node needs, so that `make cluster` downloads no test dependency.
.venv/ready: scripts/setup .python-version pyproject.toml constraints.txt
	scripts/setup
	touch $@

.venv/ready-dev: .venv/ready
	$(VENV_PYTHON) scripts/requirements.py dev >.venv/requirements.txt
	$(VENV_PYTHON) -m pip --quiet --disable-pip-version-check install --constraint constraints.txt \
		--requirement .venv/requirements.txt </dev/null
	touch $@

setup-tests:
	@scripts/setup-tests

# Compiled extensions beside their sources; quick when nothing changed.
build: .venv/ready
	$(VENV_PYTHON) setup.py --quiet build_ext --inplace

lint: setup
	$(VENV_PYTHON) -m ruff check
	$(VENV_PYTHON) -m ruff format --check

types: setup build
	$(VENV_PYTHON) -m mypy
	$(VENV_PYTHON) -m mypy.stubtest --allowlist scripts/stubtest-allowlist.txt --ignore-unused-allowlist amfast._ext

# The web UI's own scripts and styles: a linter, a formatter, and TypeScript over the comments.
ui: scripts/ui/node_modules/ready
	npm --prefix scripts/ui run --silent check

scripts/ui/node_modules/ready: scripts/ui/package-lock.json | setup-tests
	npm --prefix scripts/ui ci --silent --no-audit --no-fund
	touch $@

# A file's tests stay together, as they share fixtures. They keep the order of tests/support/tiers.py, slow files first.
BY_FILE := --dist loadfile --no-loadscope-reorder
# Six at a time, also with two cores: much of what takes long waits for processes.
PYTEST := PYTHONHASHSEED=1 $(VENV_PYTHON) -m pytest -n 6 $(BY_FILE)
# Quick tests hardly wait, and each further process would collect them again.
QUICK := -n 2 --tier=quick

# The quick tests with the newest Python and libraries, or `make newest ARGS='tests/unit/web'`.
newest: setup-tests build
	PYTHONHASHSEED=1 scripts/newest $(or $(ARGS),$(BY_FILE) $(QUICK))

bytecode: setup build
	$(VENV_PYTHON) -m compileall -q -j 0 amfast

# Before each commit.
test: setup-tests lint bytecode
	$(MAKE) --jobs=2 --no-print-directory --assume-old=build types quick-tests

quick-tests: setup build
	$(PYTEST) $(QUICK)

check: test

test-rest: setup-tests bytecode ui
	$(PYTEST) --tier=rest

test-all: test
	$(MAKE) --no-print-directory test-rest

# It records the durations of new tests. `make durations ARGS=tests/unit/notify` renews all of these.
durations: setup-tests bytecode
	$(PYTEST) -n 2 --record-durations $(or $(ARGS),--tier=new)

# The commands that it prints call curl. The nodes run without it.
cluster: build
	-@command -v curl >/dev/null || scripts/install-packages curl
	$(VENV_PYTHON) examples/cluster/run.py $(ARGS)

# The pages of the reference that come from the code, and the outputs in the page about commands.
docs: setup build
	$(VENV_PYTHON) -m tests.support.generated_pages.config_pages >docs/reference/alertmanager-yml.md
	$(VENV_PYTHON) -m tests.support.generated_pages.config_pages --extra >docs/reference/amfast-yml.md
	$(VENV_PYTHON) -m tests.support.generated_pages.flags_page >docs/reference/flags.md
	$(VENV_PYTHON) -m tests.support.generated_pages.metrics_page >docs/reference/metrics.md
	$(VENV_PYTHON) -m tests.support.tool_page

# It writes its figures into the manual. `make bench ARGS='outage sizing'` renews only these blocks.
bench: bytecode
	PYTHONPATH=. $(VENV_PYTHON) bench/renew.py $(ARGS)

# Two hours, or `make soak ARGS='--minutes 10'`.
soak: setup build
	$(VENV_PYTHON) -m tests.e2e.soak $(ARGS)

# The packages under systemd, in pods and through power cuts, on emulated machines. It needs root on Debian 12, and micromamba.
# `make guest ARGS=tests/guest/test_power_cuts.py` runs one part.
guest: build/guest/disk bytecode
	AMFAST_STRICT_SKIPS=1 $(PYTEST) -n 2 --verbose -rP --timeout=3600 $(or $(ARGS),tests/guest)

build/guest/disk: scripts/build-guest $(shell find tests/guest/root -type f) dist/sha256sums.txt
	scripts/build-guest

PACKED := $(shell find amfast packaging -type f -not -name '*.pyc' -not -name '*.so' -not -name _version.py)
dist/sha256sums.txt: $(PACKED) setup.py pyproject.toml constraints.txt scripts/dist scripts/install-static-python scripts/wheels | setup
	scripts/dist

# For the Python of .venv, or `make wheel PYTHONS='python3.14 python3.15'`.
wheel: setup
	scripts/wheels $(PYTHONS)

# For machines without Python: an archive and a Debian package.
dist: setup
	scripts/dist

constraints: setup
	(sed '/^[^#]/d' constraints.txt; $(VENV_PYTHON) -m pip freeze --all --exclude amfast --exclude pip) >.venv/frozen
	mv .venv/frozen constraints.txt

clean:
	rm -rf scripts/ui/node_modules build dist *.egg-info .cluster .mypy_cache .pytest_cache .ruff_cache .hypothesis .benchmarks
	rm -f amfast/_version.py
	find amfast/_ext -name "*.c" -delete -o -name "*.so" -delete
	find . -name __pycache__ -not -path './.venv/*' -prune -exec rm -rf {} +
