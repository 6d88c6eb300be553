---
# Each week, four runners share one search of etcd with a new seed. docs/reference/support.md states what has been tried.
name: Search
on:
  workflow_dispatch:
  schedule:
    - cron: "43 3 * * 0"
jobs:
  shard:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    container:
      image: python:3.15-bookworm
      options: >-
        --privileged --cgroupns=host --volume /dev:/dev
        --volume /var/lib/foundation-testbed:/var/lib/foundation-testbed
    steps:
      - name: Install git and make
        run: apt-get update -qq && apt-get install -y -qq git make
      - uses: actions/checkout@v5
      - name: Search
        run: >-
          make search INVENTORY=inventories/local SCENARIO=etcd BUDGET=30m
          ARGS='--shard ${{ matrix.shard }}/4 --seed ${{ github.run_number }}'
      - uses: actions/upload-artifact@v5
        if: always()
        with:
          name: shard-${{ matrix.shard }}
          path: runs
  merge:
    needs: shard
    if: always()
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v5
        with:
          pattern: shard-*
          path: shards
      - uses: actions/setup-python@v6 # reads .python-version
      - name: Merge the shards
        run: python3 -m venv .venv && .venv/bin/pip install -q . && .venv/bin/testbed merge shards
      - uses: actions/upload-artifact@v5
        if: always()
        with:
          name: campaign
          path: |
            runs
            findings
