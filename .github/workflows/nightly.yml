# Runs each nightly job of .ci/run on a machine of its own.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  run:
    name: ${{ matrix.job }}
    runs-on: ubuntu-latest
    timeout-minutes: 300
    # .ci/run installs Debian's packages as root. Tests that kill processes need an init to reap them.
    container:
      image: node:20-bookworm
      # These checks create network and mount namespaces.
      options: --init ${{ (matrix.job == 'deployment' || matrix.job == 'image') && '--privileged' || '' }}
    strategy:
      fail-fast: false
      matrix:
        job:
          [
            mutants,
            seeds,
            fuzzers,
            soak,
            releases,
            slow,
            keyv,
            postgres,
            image,
            demos,
            clients,
            crashes,
            queues,
            security,
            health,
            deployment,
            platforms,
          ]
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
        env:
          IMAGE_BASE: official
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: ${{ matrix.job }}
          path: |
            .test-results/ci
            .test-results/chaos
          include-hidden-files: true
          overwrite: true
