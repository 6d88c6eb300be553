---
# What the testbed needs to know about foundation before deployment. See docs/reference/system.md and roles/foundation/README.md.
title: Foundation
packages: [python3-aiohttp, python3-jsonschema, python3-prometheus-client, python3-uvloop, python3-yaml]
client_packages: [python3-httptools, python3-uvloop]
units: [foundation.service]
log_paths: []
data_paths: []
config_paths: [/opt/foundation, /etc/foundation.json, /etc/systemd/system/foundation.service]
log_errors: [Traceback]
self_contained: true
reset: [systemctl restart foundation.service]
chain_episodes: true
ports: {client: 4100}
workloads: [registry, events]
states: [mode, revision]
options:
  faulty:
    about: bugs that are planted, so that a run can show that they are found
    variable: foundation_faulty
    type: words
    words: [registry_local_reads, registry_lost_write, registry_old_read, events_dropped_at_reconnect, slow_answers]
  request_timeout:
    about: time that a request waits for the store
    variable: foundation_request_timeout_ms
    type: duration
    default: 2000
    minimum: 100
    maximum: 60000
  detect_after:
    about: time without an answer of a majority after which a node refuses writes
    variable: foundation_detect_ms
    type: duration
    default: 3000
    minimum: 1500
    maximum: 120000
  safe_after:
    about: time without an answer of a majority after which a node also refuses reads
    variable: foundation_safe_ms
    type: duration
    default: 8000
    minimum: 1500
    maximum: 120000
    at_least: {times: 1, option: detect_after}
  election_timeout:
    about: election timeout of the etcd members on foundation's nodes
    variable: etcd_election_timeout_ms
    type: duration
    default: 1000
    minimum: 500
    maximum: 50000
  slow_link:
    about: round trip above which etcd's leader hands over to a member with faster links; 0 never does
    variable: foundation_slow_link_ms
    type: duration
    default: 0
    minimum: 0
    maximum: 5000
client_options:
  consistency:
    about: a node answers lookups from its own data, which may be old
    values: [local]
metrics:
  port: 4100
  series:
    requests:
      title: Requests answered
      unit: 1/s
      query: sum by (node) (rate(foundation_requests_total{job="foundation",operation=~".*Name|publishEvent|subscribe|readEvents"}[$__rate_interval]))
    batch_operations:
      title: Operations in one transaction, mean
      query: >-
        sum by (node) (rate(foundation_batch_operations_sum{job="foundation"}[$__rate_interval]))
        / sum by (node) (rate(foundation_batch_operations_count{job="foundation"}[$__rate_interval]))
    service_cpu:
      title: CPU of the service
      unit: cores
      query: sum by (node) (rate(process_cpu_seconds_total{job="foundation"}[$__rate_interval]))
    not_normal:
      title: Node is not in the mode normal
      query: 1 - sum by (node) (foundation_mode{job="foundation",mode="normal"})
    gc_pressure:
      title: Time in garbage collection pauses
      unit: ratio
      query: sum by (node) (rate(foundation_gc_seconds_total{job="foundation"}[$__rate_interval]))
