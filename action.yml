---
# See docs/reference/pipeline.md. Inputs reach the steps only as environment variables, so no shell interprets them.
name: Foundation Testbed
description: Create the project's lab, break it under load, and keep the reports.
inputs:
  run:
    description: Commands, one on each line, such as `testbed search shop`. They run as root, without a shell.
    required: true
  inventory:
    description: As in `testbed -i`. By default `local`, or the project's only one.
    default: ""
  working-directory:
    description: The folder with `inventories/` and `roles/`.
    default: .
  artifact:
    description: The name of the artifact with `runs/` and `findings/`, without any log file; empty for none.
    default: testbed
  cache-key:
    description: A secret of at least 32 characters. With it, `testbed diff` keeps its base in the cache, encrypted.
    default: ""
runs:
  using: composite
  steps:
    - id: python
      uses: actions/setup-python@v6
      with:
        python-version: "3.15"
        update-environment: false # the job's other steps keep their Python
    - id: install
      name: Check the inputs, and install the testbed
      shell: bash
      run: exec /usr/bin/python3 "$GITHUB_ACTION_PATH/bin/github_action.py" install
      env:
        PYTHON: ${{ steps.python.outputs.python-path }}
        TESTBED_INPUTS: ${{ toJSON(inputs) }}
    - id: base
      name: Fetch the base of a diff
      if: inputs.cache-key != ''
      uses: actions/cache/restore@v5
      with:
        path: ${{ runner.temp }}/testbed-base
        key: testbed-base-${{ github.job }}-${{ github.event.pull_request.base.sha || github.event.before || github.sha }}
    - name: Create the lab, and run the commands
      shell: bash
      run: exec /usr/bin/python3 "$GITHUB_ACTION_PATH/bin/github_action.py" test
      env:
        TESTBED_INPUTS: ${{ toJSON(inputs) }}
    - name: Remove the lab
      if: always() && steps.install.outcome == 'success'
      shell: bash
      run: exec /usr/bin/python3 "$GITHUB_ACTION_PATH/bin/github_action.py" remove
      env:
        TESTBED_INPUTS: ${{ toJSON(inputs) }}
    - name: Keep the base, also after a diff that has failed
      if: ${{ !cancelled() && steps.base.outcome == 'success' && steps.base.outputs.cache-hit != 'true' }}
      uses: actions/cache/save@v5
      with:
        path: ${{ runner.temp }}/testbed-base
        key: ${{ steps.base.outputs.cache-primary-key }}
    - name: Keep the reports
      if: always() && steps.install.outcome == 'success' && inputs.artifact != ''
      uses: actions/upload-artifact@v6
      with:
        name: ${{ inputs.artifact }}
        path: |
          ${{ steps.install.outputs.project }}/runs
          ${{ steps.install.outputs.project }}/findings
          !${{ steps.install.outputs.project }}/runs/latest
          !${{ steps.install.outputs.project }}/runs/**/logs/**
          !${{ steps.install.outputs.project }}/runs/**/nodes/**
          !${{ steps.install.outputs.project }}/runs/**/*.log
