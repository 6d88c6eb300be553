---
# What the testbed needs to know about mabeam before it deploys it. See docs/reference/system.md and roles/mabeam/README.md.
title: MABEAM
packages: [python3-aiohttp, python3-jsonschema, python3-prometheus-client, python3-uvloop, python3-yaml]
client_packages: [python3-httptools, python3-uvloop]
units: [mabeam.service]
log_paths: []
data_paths: []
config_paths: [/opt/mabeam, /etc/mabeam.json, /etc/systemd/system/mabeam.service]
log_errors: [Traceback]
self_contained: true
reset: [systemctl restart mabeam.service]
chain_episodes: true
ports: {client: 4200}
workloads: [agents, auctions, consensus, consensus_rounds, trading]
promises: {trading: null} # a crash loses the queued bids
states: [leader, mode, revision]
options:
  faulty:
    about: bugs that are planted, so that a run can show that they are found
    variable: mabeam_faulty
    type: words
    words: [two_coordinators, payment_retried_without_key, slow_answers]
  request_timeout:
    about: time that a request waits for the store
    variable: mabeam_request_timeout_ms
    type: duration
    default: 2000
    minimum: 100
    maximum: 60000
metrics:
  port: 4200
  series:
    requests:
      title: Requests answered
      unit: 1/s
      query: sum by (node) (rate(mabeam_requests_total{job="mabeam",operation!~"read(Status|Metrics|Coordination)"}[$__rate_interval]))
    batch_operations:
      title: Operations in one transaction, mean
      query: >-
        sum by (node) (rate(mabeam_batch_operations_sum{job="mabeam"}[$__rate_interval]))
        / sum by (node) (rate(mabeam_batch_operations_count{job="mabeam"}[$__rate_interval]))
    service_cpu:
      title: CPU of the service
      unit: cores
      query: sum by (node) (rate(process_cpu_seconds_total{job="mabeam"}[$__rate_interval]))
    not_normal:
      title: Node is not in the mode normal
      query: 1 - sum by (node) (mabeam_mode{job="mabeam",mode="normal"})
    gc_pressure:
      title: Time in garbage collection pauses
      unit: ratio
      query: sum by (node) (rate(mabeam_gc_seconds_total{job="mabeam"}[$__rate_interval]))
