---
title: The revisions of an etcd whose tokens expire after three seconds
packages: [etcd-server, etcd-client]
units: [etcd.service]
ports: {client: 2379}
workloads: [unique_ids]
client:
  type: http
  login:
    path: /v3/auth/authenticate
    body: {name: root, password: {variable: ids_password}}
    value: .token
    header: "Authorization: $token"
  operations:
    health: {method: POST, path: /v3/kv/range, body: {key: YQ==}}
    new_id: {method: POST, path: /v3/kv/put, body: {key: YQ==}, value: .header.revision}
