---
# What the testbed needs to know about minikv. See roles/minikv/README.md and docs/reference/system.md.
title: minikv
units: [minikv.service]
ports: {client: 7400}
data_paths: [/var/lib/minikv]
config_paths: [/opt/minikv, /opt/minikv.zip, /etc/systemd/system/minikv.service]
log_errors: ['error: ', Traceback]
self_contained: true
reset:
  - kill
  - find /var/lib/minikv -mindepth 1 -delete
  - systemctl start minikv.service
chain_episodes: true
workloads: [register, set]
states: [leader]
options:
  election_timeout:
    about: shortest time without a heartbeat after which a node calls an election
    variable: minikv_election_timeout_ms
    type: duration
    default: 200
    minimum: 50
    maximum: 10000
  bugs:
    about: planted bugs to switch on
    variable: minikv_bugs
    type: words
    words: [local_read, early_commit, short_log, old_votes, old_acks, late_term]
client:
  type: http
  failures: [400, 503]
  operations:
    read: {path: /read/$key, value: .value}
    write: {method: POST, path: /write/$key, body: [$value]}
    cas: {method: POST, path: /cas/$key, body: [$1, $2], refusals: {409: mismatch}}
    add: {method: POST, path: /add/$key, body: [$value]}
    elements: {path: /elements/$key, value: .value}
    leader: {path: /leader, value: .value}
