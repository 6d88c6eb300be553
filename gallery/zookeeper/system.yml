---
title: ZooKeeper
packages: [zookeeper, python3-kazoo]
client_packages: [python3-kazoo]
units: [zookeeper.service]
ports: {client: 2181, peer: 2888, election: 3888}
data_paths: [/var/lib/zookeeper]
config_paths: [/etc/zookeeper, /etc/systemd/system/zookeeper.service]
log_errors: [Digests are not matching]
self_contained: true
reset:
  - kill
  - rm -rf /var/lib/zookeeper/version-2
  - systemctl start zookeeper.service
chain_episodes: true
actions:
  purge:
    command: >-
      java -Xmx50m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp /usr/share/java/zookeeper.jar
      org.apache.zookeeper.server.PurgeTxnLog /var/lib/zookeeper -n 3
    takes: 4s
  restart: {command: systemctl restart zookeeper.service, stops_node: true, rolling: true, takes: 6s}
workloads: [register]
sized_workloads: [register]
promises: {register: linearizable writes} # a read comes from one node's own data
states: [leader]
client_options:
  sync:
    about: send `sync` before each read
    values: [true, false]
