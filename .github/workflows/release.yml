# Tests the tag of a version, builds its packages, and attaches them with their checksums to a draft of a release.
name: release
on:
  push:
    tags: ['v[0-9]*']
permissions:
  contents: read
defaults:
  run:
    shell: bash

jobs:
  tests:
    uses: ./.github/workflows/tests.yml

  sources:
    runs-on: ubuntu-24.04
    steps:
    - uses: actions/checkout@v7
      with: {fetch-depth: 0, persist-credentials: false}
    - uses: actions/setup-python@v6
      with: {python-version-file: .python-version}
    - run: AMFAST_BUILD=none pipx run --python python --spec "$(grep ^build== constraints.txt)" build --sdist
    - uses: actions/upload-artifact@v7
      with: {name: sources, path: dist/, if-no-files-found: error}

  wheels:
    strategy:
      fail-fast: false
      matrix:
        python: [cp314, cp315]
        machine: [x86_64, aarch64]
    runs-on: ${{ matrix.machine == 'aarch64' && 'ubuntu-24.04-arm' || 'ubuntu-24.04' }}
    steps:
    - uses: actions/checkout@v7
      with: {fetch-depth: 0, persist-credentials: false}
    - run: pipx run cibuildwheel==4.4.0 --only ${{ matrix.python }}-manylinux_${{ matrix.machine }} --output-dir dist
    - uses: actions/upload-artifact@v7
      with:
        name: wheel-${{ matrix.python }}-${{ matrix.machine }}
        path: dist/
        if-no-files-found: error

  packages:
    needs: [sources, wheels]
    runs-on: ubuntu-24.04
    steps:
    - uses: actions/checkout@v7
      with: {persist-credentials: false}
    - uses: actions/download-artifact@v8
      with: {path: dist, merge-multiple: true}
    - uses: mamba-org/setup-micromamba@v3
      with: {micromamba-version: 2.9.0-0}
    - name: Make the archive and the Debian package
      run: scripts/dist dist/amfast-*-cp314-*x86_64.whl
    - name: Install the Debian package, and see its service answer
      run: |
        sudo apt-get install --yes ./dist/*.deb
        curl --fail --retry 30 --retry-all-errors --retry-delay 1 http://127.0.0.1:9093/-/ready
    - name: Make the image and try it
      run: |
        version=${GITHUB_REF_NAME#v}
        archives=(dist/alertmanager-*.linux-amd64.tar.gz)
        docker build --file packaging/Containerfile --build-arg "ARCHIVE=${archives[0]}" --tag "amfast:$version" .
        docker run --detach --name node "amfast:$version" \
          --config.file=/etc/alertmanager/alertmanager.yml --web.external-url=http://localhost:9093/alerts
        timeout 60 bash -c 'until docker exec node /bin/healthcheck; do sleep 1; done'
        docker exec node wget -q --spider http://127.0.0.1:9093/alerts/-/healthy
        docker rm --force node
        docker save "amfast:$version" | gzip >"dist/image-amfast-$version.linux-amd64.tar.gz"
    - name: Write the checksums of all files
      working-directory: dist
      run: sha256sum -- *.whl *.tar.gz *.deb >sha256sums.txt
    - uses: actions/upload-artifact@v7
      with: {name: release, path: dist/, if-no-files-found: error}

  draft:
    needs: [tests, packages]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
    - uses: actions/download-artifact@v8
      with: {name: release, path: dist}
    - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes 'CHANGELOG.md has the notes for upgrading.' dist/*
      env:
        GH_TOKEN: ${{ github.token }}
        GH_REPO: ${{ github.repository }}
