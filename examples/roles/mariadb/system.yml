---
title: MariaDB
packages: [mariadb-server]
units: [mariadb.service]
ports: {client: 3306}
self_contained: true
reset:
  - kill
  - find /var/lib/mysql -mindepth 1 -delete
  - mariadb-install-db --user=mysql --skip-test-db
  - systemctl start mariadb.service
chain_episodes: true
workloads: [register, bank]
client:
  type: sql
  server: mysql
  user: testbed
  database: testbed
  operations:
    version: {sql: SELECT version(), returns: value}
    read: {sql: SELECT v FROM registers WHERE k = $key, returns: value}
    write:
      sql: INSERT INTO registers VALUES ($key, $value) ON DUPLICATE KEY UPDATE v = $value
    cas: {sql: UPDATE registers SET v = $2 WHERE k = $key AND v = $1, no_rows: mismatch}
    open:
      each: true
      sql: INSERT IGNORE INTO accounts VALUES ($key, $1, $2)
    transfer:
      sql:
        - UPDATE accounts SET balance = balance - $3 WHERE k = $key AND name = $1 AND balance >= $3
        - UPDATE accounts SET balance = balance + $3 WHERE k = $key AND name = $2
      no_rows: insufficient_funds
    balances:
      sql: SELECT name, balance FROM accounts WHERE k = $key
      returns: mapping
