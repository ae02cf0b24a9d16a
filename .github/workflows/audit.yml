# Checks the lockfiles for security advisories. It is separate from CI, because a new advisory
# should not fail an unrelated change.
name: Audit

on:
  schedule:
    - cron: "43 5 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  audit:
    name: ${{ matrix.name }}
    runs-on: ubuntu-latest
    timeout-minutes: 10
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: runtime, directory: ., flags: --omit=dev }
          - { name: development, directory: ., flags: --audit-level=high }
          # The workspace `older` is outdated on purpose, and its advisories would hide new ones.
          - name: frameworks
            directory: test/frameworks
            flags: --audit-level=high --workspace newer --include-workspace-root
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: npm audit --package-lock-only ${{ matrix.flags }}
        working-directory: ${{ matrix.directory }}
