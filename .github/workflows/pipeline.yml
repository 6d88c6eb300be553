---
# Pull requests get smoke.yml, each night the whole pipeline. docs/reference/pipeline.md states what has been tried.
name: Pipeline
on:
  pull_request:
  workflow_dispatch:
  schedule:
    - cron: "17 2 * * *"

jobs:
  pipeline:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ github.event_name == 'pull_request' && 10 || 180 }}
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
      - name: Run the smoke test
        if: github.event_name == 'pull_request'
        run: make pipeline PIPELINE=smoke.yml
      - name: Run the whole pipeline, with the time limits for two cores
        if: github.event_name != 'pull_request'
        run: make pipeline CONTEXT=release ARGS='-e limit_scale=4'
      - uses: actions/upload-artifact@v5
        if: always()
        with:
          name: report
          path: runs
