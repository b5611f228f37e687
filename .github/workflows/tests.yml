# Runs all tests for a pull request, for main, and for the release workflow.
name: tests
on:
  pull_request:
  push:
    branches: [main]
  workflow_call:
permissions:
  contents: read
concurrency:
  group: tests-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
defaults:
  run:
    shell: bash

jobs:
  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 90 # Far above what .ci/run takes, as runners differ in speed.
    # The tests compare with Debian's programs, and make network namespaces and small disks.
    container: {image: 'debian:12', options: --privileged --init}
    steps:
    - run: apt-get update && apt-get install --yes ca-certificates git
    - uses: actions/checkout@v7
      with: {fetch-depth: 0, persist-credentials: false}
    - uses: actions/setup-go@v7
      with: {go-version: 1.27.5, cache: false}
    - uses: actions/setup-node@v6
      with: {node-version: 26}
    - uses: mamba-org/setup-micromamba@v3
      with: {micromamba-version: 2.9.0-0}
    - run: git config --global --add safe.directory "$PWD" && .ci/run
