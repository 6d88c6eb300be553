---
services:
  db:
    image: ${REGISTRY}/postgres:test
    command: -c listen_addresses=* -c synchronous_commit=on
    volumes: ["data:/var/lib/postgresql", "./pg_hba.conf:/etc/postgresql/15/main/pg_hba.conf:ro"]
    networks: {default: {ipv4_address: 10.84.43.2}}
    restart: unless-stopped
    healthcheck: {interval: 500ms}
  migrate:
    image: ${REGISTRY}/postgres:test
    entrypoint: [psql, -c, "SET synchronous_commit = on; CREATE TABLE items (key text, value int)"]
    env_file: database.env
    depends_on: {db: {condition: service_healthy}}
  app:
    image: ${REGISTRY}/app:test
    env_file: database.env
    user: nobody
    restart: unless-stopped
    ports: ["8080:80"]
    depends_on: {migrate: {condition: service_completed_successfully}}
volumes:
  data:
networks:
  default: {ipam: {config: [{subnet: 10.84.43.0/24}]}}
