---
# Each change gets `make test`, and each night a seventh of the slow lab tests.
name: Tests
on:
  pull_request:
  push:
    branches: [main]
  workflow_dispatch:
  schedule:
    - cron: "43 0 * * *"

jobs:
  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ github.event_name == 'schedule' && 180 || 60 }}
    container:
      image: python:3.15-bookworm
      # Nodes need the machine's control groups and loop devices, and disks that do not lie on an overlay.
      options: >-
        --privileged --cgroupns=host --volume /dev:/dev
        --volume /var/lib/foundation-testbed:/var/lib/foundation-testbed
    steps:
      - name: Install git and make
        run: apt-get update -qq && apt-get install -y -qq git make
      - uses: actions/checkout@v5
      - name: Trust the checkout
        run: git config --global --add safe.directory "$PWD"
      - name: Run the tests for a change
        if: github.event_name != 'schedule'
        run: make test
      - name: Run this weekday's part of the slow tests
        if: github.event_name == 'schedule'
        run: make test-labs PART="$(date +%u)/7"
      - uses: actions/upload-artifact@v5
        if: failure()
        with:
          name: logs
          path: .cache/tests/*.log
          include-hidden-files: true
