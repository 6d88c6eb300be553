---
# Merge requests get smoke.yml and `make test`; a schedule gets the whole pipeline, a seventh of the slow tests and a search.
# docs/reference/pipeline.md states what has been tried.
image: python:3.15-bookworm

default:
  before_script:
    - apt-get update -qq && apt-get install -y -qq git make mount
    # Ansible ignores an ansible.cfg in a folder that everybody may write to, as GitLab's are.
    - chmod -R o-w .
    # The nodes' disks cannot lie on the container's overlay.
    - mkdir -p /builds/foundation-testbed /var/lib/foundation-testbed
    - mount --bind /builds/foundation-testbed /var/lib/foundation-testbed
  artifacts:
    when: always
    paths: [runs]
    reports:
      junit: runs/*-pipeline/junit.xml

smoke:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  timeout: 10 minutes
  script:
    - make pipeline PIPELINE=smoke.yml

tests:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  timeout: 1 hour
  script:
    - make test
  artifacts: &logs
    when: on_failure
    paths: [.cache/tests/*.log]

slow-tests:
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
  timeout: 3 hours
  script:
    - make test-labs PART="$(date +%u)/7"
  artifacts: *logs

nightly:
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
  timeout: 3 hours
  script:
    - make pipeline CONTEXT=release ARGS='-e limit_scale=4'

search:
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
  parallel: 4
  timeout: 1 hour
  script:
    - >-
      make search INVENTORY=inventories/local SCENARIO=etcd BUDGET=30m
      ARGS="--shard $CI_NODE_INDEX/$CI_NODE_TOTAL --seed $CI_PIPELINE_IID"

merge:
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
      when: always
  needs: [search]
  script:
    - bin/setup run && .venv/bin/pip install -q . && .venv/bin/testbed merge runs
  artifacts:
    when: always
    paths: [runs/*-merged-*, findings]
    reports:
      junit: runs/*-merged-*/junit.xml
