---
title: billing
compose: {files: [../../compose.yaml], images: {bench-billing: "docker-archive:image.tar"}}
chain_episodes: true
load: curl -fsS -m 3 -d reference=$TESTBED_ID http://web:8000/invoices
acknowledged: {in: db, within: 5s, sql: SELECT reference FROM invoice}
eventually:
  every invoice is issued: {in: db, within: 10s, sql: SELECT id FROM invoice WHERE NOT done}
always:
  no invoice is booked twice: {in: db, sql: SELECT invoice_id FROM booking GROUP BY 1 HAVING count(*) > 1}
