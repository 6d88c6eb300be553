---
services:
  api:
    image: testbed-as-it-is
    build: {context: ., args: {WORD: first}}
    deploy: {replicas: 2, resources: {limits: {memory: 64M, cpus: "0.5"}}}
    restart: unless-stopped
    ports: ["80"]
    links: ["db:database"]
    read_only: true
    tmpfs: [/run]
    volumes: ["./scripts:/scripts", /data]
    secrets: [password]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    logging: {driver: json-file}
  db:
    image: testbed-as-it-is
    command: sh
    stdin_open: true
    healthcheck: {disable: true}
    hostname: db.shop.internal
    extra_hosts: ["other:127.0.0.7"]
    shm_size: 128mb
    pids_limit: 40
    ulimits: {nofile: {soft: 1000, hard: 2000}, memlock: -1}
    sysctls: {net.core.somaxconn: 777}
    configs: [{source: settings, target: /etc/db.conf}]
secrets:
  password: {file: password.txt}
configs:
  settings: {file: password.txt}
