---
release_summary: >-
  A search needs no settings. It measures how fast a system fails over, draws faults and outages to match, varies the load,
  chains its episodes, and shrinks a failure before it certifies it.
major_changes:
  - search - without ``search.episode``, a search first measures a failover and a restart, and draws the lengths of faults and episodes from them.
minor_changes:
  - search - given just a system, a search sends all of its workloads. Without ``rate`` and ``users``, it varies keys, values and concurrency, and adds bursts.
  - search - each fault of a failing plan is first tried alone. Shrinking prefers the plan that fails most often, and at least a third of the time goes on searching.
  - search - a fault is needed if Fisher's exact test says so. That takes fewer runs, and also applies to stored certificates.
  - search - campaigns and findings have format 5. Earlier ones still open, merge, resume and regress.
