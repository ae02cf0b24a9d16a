# Runs each ordinary job of .ci/run on a machine of its own, then checks that no test was skipped everywhere.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  run:
    name: ${{ matrix.job }}
    runs-on: ubuntu-latest
    timeout-minutes: 60
    # .ci/run installs Debian's packages as root. Tests that kill processes need an init to reap them.
    container:
      image: node:20-bookworm
      options: --init
    strategy:
      fail-fast: false
      matrix:
        job: [checks, short, computing, node-22, node-24, upgrade, waiting]
    steps:
      - uses: actions/checkout@v4
        with:
          # Earlier releases are built from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: bash .ci/run ${{ matrix.job }}
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: ${{ matrix.job }}
          path: .test-results/ci
          include-hidden-files: true
          overwrite: true

  # Installs and builds, then starts, uses, stops and restarts a cluster.
  smoke:
    name: smoke (${{ matrix.os }})
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: macos-latest, platforms: native bash }
          - { os: windows-latest, platforms: native }
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      - run: npm ci --no-audit --no-fund
      - run: npm run acceptance -- platforms ${{ matrix.platforms }}
      - run: npm run pack:client

  summary:
    needs: run
    # A skipped job would satisfy a required check.
    if: ${{ !cancelled() }}
    runs-on: ubuntu-latest
    timeout-minutes: 5
    container: node:20-bookworm
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          path: .test-results/ci
          merge-multiple: true
      - run: bash .ci/run summary
      - if: ${{ needs.run.result != 'success' }}
        run: exit 1
