---
# A store of sets with a fixed primary and replicas, and with defects that no history shows.
title: tally
units: [tally.service]
ports: {client: 7500}
data_paths: [/var/lib/tally]
config_paths: [/opt/tally.py, /etc/systemd/system/tally.service]
log_errors: ['error: ']
self_contained: true
reset:
  - kill
  - find /var/lib/tally -mindepth 1 -delete
  - systemctl start tally.service
chain_episodes: true
workloads: [set]
states: [leader]
send_to: leader
options:
  timeout:
    about: time without contact after which a node misses its peer, which sets off the defects
    variable: tally_timeout_ms
    type: duration
    default: 500
    minimum: 100
    maximum: 60000
  delay:
    about: time that an acknowledged element spends in a queue before reads return it
    variable: tally_delay_ms
    type: duration
    default: 0
    minimum: 0
    maximum: 600000
  defects:
    about: defects to switch on; files/server.py describes them
    variable: tally_defects
    type: words
    words: [segfault, leak, exits, complains, unavailable, stops_applying, read_only, hang, large_reads_hang, drops, repeats, forgets, never_syncs,
            skips, locks, forwards, stops_forwarding, stalls, drops_queues, wedges, segfaults_on_wake, segfaults_on_stop, needs_seal,
            needs_identity, never_syncs_identity, rewrites]
client:
  type: http
  failures: [503]
  operations:
    health: {path: /health}
    leader: {path: /leader, value: .value}
    add: {method: POST, path: /add/$key, body: [$value]}
    elements: {path: /elements/$key, value: .value}
