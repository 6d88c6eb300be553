---
release_summary: High Frequency Trading passes on two cores.
minor_changes:
  - A generator sends operations together if they are due within a tenth of the median response time, and within 3 ms. At 1,600 operations a second, it needs a fifth less CPU time.
  - mabeam stores less for each auction and bid. The workloads of auctions and agents begin their names with a short digest, instead of the run's name.
bugfixes:
  - A ``pressure`` on ``descriptors`` stays proved if the service exits. The verdict was ``unknown`` exactly when the fault had crashed the service.
