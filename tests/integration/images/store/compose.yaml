---
# Three replicas of minikv. Each knows the others by another kind of name.
x-replica: &replica
  image: ${REGISTRY}/python:test
  working_dir: /app
  entrypoint: [sh, -c, 'exec python3 -S -m minikv /data $$0 kv_1:7400,second:7400,third.store:7400 200 $$BUGS']
  environment: ["BUGS=${STORE_BUGS:-}"]
  volumes: ["./minikv:/app/minikv:ro", /data]
  restart: unless-stopped
  init: true
  ports: ["7400"]
services:
  kv_1: {<<: *replica, command: "0"}
  kv_2: {<<: *replica, command: "1", container_name: second}
  kv_3: {<<: *replica, command: "2", networks: {default: {aliases: [third.store]}}}
