name: CI

on:
  push:
    branches: [main]
  pull_request:
  # A manual run has all variations.
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    # `.ci/run` installs Debian's packages as root. Its tests create network namespaces and trace processes, which needs privileges.
    container:
      image: node:20-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          # The compatibility tests build the released commits, and the number of commits selects the variations.
          fetch-depth: 0
          persist-credentials: false
      # The checkout belongs to another user than the container's.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: bash .ci/run --shard ${{ matrix.shard }}/${{ strategy.job-total }} ${{ github.event_name == 'workflow_dispatch' && '--full' || '' }}
