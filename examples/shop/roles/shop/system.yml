---
title: shop
compose: {files: [../../compose.yaml], images: {example-shop: "docker-archive:image.tar"}}
chain_episodes: true
load: curl -fsS -m 2 -X POST "http://web/orders?reference=$TESTBED_ID"
longest_outage: 5s
single_points: {web: 60s, worker: 60s, payments: 60s, queue: 60s, db: 60s}
acknowledged: {in: db, within: 5s, sql: SELECT reference FROM orders}
eventually:
  every order is charged: {in: db, within: 10s, sql: SELECT id FROM orders EXCEPT SELECT order_id FROM charges}
always:
  no order is charged twice: {in: db, sql: SELECT order_id FROM charges GROUP BY 1 HAVING count(*) > 1}
sometimes:
  a charge was retried: {log: retrying order}
options:
  version: {about: with or without the bugs, variable: shop_version, type: word, words: [buggy, corrected]}
