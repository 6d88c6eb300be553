---
# What the testbed needs to know about kv. All keys: docs/reference/system.md.
title: kv
packages: [] # FILL IN: Debian packages of your system; the nodes have no network to fetch them later
units: [kv.service] # FILL IN: the systemd units that faults kill or pause, and whose logs are collected
ports: {client: 7000}
data_paths: [/var/lib/kv]
config_paths: [/opt/kv.py, /etc/systemd/system/kv.service] # FILL IN: what the role creates; restored on bare metal
# self_contained: true # if the role reads nothing outside its folder, `testbed up` may skip it
reset: # FILL IN: how to start again without any data
  - kill
  - find /var/lib/kv -mindepth 1 -delete
  - systemctl start kv.service
chain_episodes: true # a search resets less often; remove this if your client relies on an empty start
log_errors: [panic, fatal, corrupt] # FILL IN: regular expressions for log lines that fail a run
workloads: [register] # FILL IN: what your system promises; docs/reference/workloads.md lists the operations of each
client:
  type: http # or sql, redis, amqp
  failures: [] # FILL IN: statuses after which a request certainly had no effect
  # errors_at: [.error] # where an answer with status 200 reports an error
  operations: # FILL IN: one request for each operation; $1 and $2 are the parts of $value
    read: {method: GET, path: /keys/$key, value: .value, missing: [404]}
    # Not PUT: a proxy such as nginx sends that again when it loses an answer.
    write: {method: POST, path: /keys/$key, body: {value: $value}}
    cas: {method: POST, path: /keys/$key, body: {expected: $1, value: $2}, refusals: {409: mismatch}}
