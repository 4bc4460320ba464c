name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  quick:
    name: npm test
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: npm test

  suites:
    name: ${{ matrix.suite }} ${{ matrix.shard }}
    needs: quick
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    # The suites install Debian packages as root, and use network namespaces and mounts.
    container:
      image: node:24-bookworm
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        suite: [integration, system, cluster]
        shard: [1/3, 2/3, 3/3]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Trust the checkout
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # The tests of S3 backups install rclone with it.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: npm test -- --suite ${{ matrix.suite }} --shard ${{ matrix.shard }}
