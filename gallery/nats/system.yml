---
title: NATS JetStream
packages: [nats-server]
units: [nats-server.service]
ports: {client: 4222, peer: 6222, monitoring: 8222}
data_paths: [/var/lib/nats]
config_paths: [/etc/nats-server.conf, /etc/nats-join.py, /etc/systemd/system/nats-server.service]
log_errors: ["panic: "]
self_contained: true
reset:
  - kill
  - find /var/lib/nats -mindepth 1 -delete
  - systemctl start nats-server.service
  - python3 /etc/nats-join.py /etc/nats-server.conf
chain_episodes: true
actions:
  update_stream: {operation: update_stream, takes: 6s}
  restart: {command: systemctl restart nats-server.service, stops_node: true, rolling: true, takes: 5s}
workloads: [set, stream]
sized_workloads: [set, stream]
promises: {stream: at least once} # before 2.11, a consumer on a replica that lags starts earlier than asked
states: [leader]
options:
  sync_interval:
    about: how often messages are written to the disk
    variable: nats_sync_interval
    type: word
    words: [2m, always]
client_packages: [nodejs]
client: {type: program, command: [node, client.js]}
