---
x-service: &service
  image: bench-billing
  build: .
  restart: unless-stopped

x-python: &python
  <<: *service
  user: nobody
  working_dir: /app
  volumes: ["./billing.py:/app/billing.py:ro"]
  depends_on: {db: {condition: service_healthy}, redis: {condition: service_started}}

services:
  web:
    <<: *python
    command: gunicorn billing:application --bind 0.0.0.0:8000 --preload
  worker:
    <<: *python
    command: >-
      python3 -m celery --app billing:queue worker --pool solo --loglevel INFO
      --without-gossip --without-heartbeat --without-mingle
  redis:
    <<: *service
    command: redis-server --protected-mode no --dir /var/lib/redis --appendonly yes --appendfsync always
  db:
    <<: *service
    command: >-
      mariadbd --user=root --bind-address=0.0.0.0 --skip-name-resolve --init-file=/schema.sql
      --innodb-buffer-pool-size=32M --innodb-log-file-size=8M
    environment: {MARIADB_DATABASE: billing}
    volumes: ["./schema.sql:/schema.sql:ro"]
    tmpfs: [/run/mysqld]
    healthcheck: {test: [CMD, mariadb, billing, --execute=SELECT 1], interval: 2s, start_period: 60s}
