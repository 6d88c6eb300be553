---
x-service: &service
  image: example-shop
  build: .
  restart: unless-stopped

x-python: &python
  <<: *service
  user: nobody
  volumes: ["./shop.py:/shop.py:ro"]
  environment: {PGHOST: db, PGUSER: postgres, SHOP_VERSION: "${SHOP_VERSION:-buggy}"}
  depends_on: {schema: {condition: service_completed_successfully}}

services:
  web:
    <<: *service
    command: nginx -c /nginx.conf
    volumes: ["./nginx.conf:/nginx.conf:ro"]
    depends_on: [api]
  api:
    <<: *python
    command: python3 /shop.py api
    deploy: {replicas: 2}
  worker:
    <<: *python
    command: python3 /shop.py worker
  payments:
    <<: *python
    command: python3 /shop.py payments
  queue:
    <<: *service
    command: redis-server --protected-mode no --dir /var/lib/redis --appendonly yes --appendfsync always
  db:
    <<: *service
    user: postgres
    command: /usr/lib/postgresql/15/bin/postgres -D /etc/postgresql/15/main -c listen_addresses=* -c ssl=off
    volumes: ["./pg_hba.conf:/etc/postgresql/15/main/pg_hba.conf:ro"]
    tmpfs: [/run/postgresql]
    healthcheck: {test: [CMD, /usr/lib/postgresql/15/bin/pg_isready, --host=db], interval: 1s}
  schema:
    <<: *service
    restart: "no"
    command: >-
      psql --host=db --username=postgres --command="
      CREATE TABLE IF NOT EXISTS orders (id serial PRIMARY KEY, reference text, in_outbox boolean);
      CREATE TABLE IF NOT EXISTS charges (key text PRIMARY KEY, order_id int)"
    depends_on: {db: {condition: service_healthy}}
