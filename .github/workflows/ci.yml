name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 3 * * 0'

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ github.event_name == 'schedule' && 360 || 120 }}
    container:
      image: debian:12
      # Live tests create namespaces and mount a tmpfs, and their orphans need an init that reaps them.
      options: --privileged --init
    env:
      CCACHE_DIR: /var/cache/ccache
      CCACHE_MAXSIZE: 2G
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends bzip2 ca-certificates git zstd
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # lint and compat need earlier commits
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: tools/packaging/install_toolchain.sh
      - uses: actions/cache@v4
        with:
          path: /var/cache/ccache
          key: ccache-${{ github.sha }}
          restore-keys: ccache-
      - run: bash .ci/run ${{ github.event_name == 'schedule' && '--all' || '' }}

  # The format and the limits of `costs` belong to the formatter and the libraries of Debian 12.
  debian-13:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    container:
      image: debian:13
      options: --privileged --init
    env:
      PH_NO_SKIPS: 'ON'
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends bzip2 ca-certificates git
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: tools/packaging/install_toolchain.sh
      - run: tools/dev install
      - run: tools/dev demo
      - run: tools/dev test
      - run: tools/dev package
