---
# Each week, a small twin gets its grid on real images. docs/reference/support.md states what has been tried.
name: Host images
on:
  workflow_dispatch:
  schedule:
    - cron: "29 4 * * 6"

jobs:
  grid:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        group: [ubuntu, rocky]
    steps:
      - uses: actions/checkout@v5
      - name: Build the manual's image of Rocky Linux
        if: matrix.group == 'rocky'
        run: sed -n '/^FROM/,/systemctl/p' docs/reference/host-images.md | docker build -t rocky-host -
      - uses: ./
        with:
          working-directory: tests/hosted/distributions
          inventory: ${{ matrix.group }}
          artifact: ${{ matrix.group }}
          run: testbed grid --only crashed,stopped,paused,rebooted
