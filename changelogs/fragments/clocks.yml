---
bugfixes:
  - Runs on emulated virtual machines are no longer refused for their clocks. The machines follow the hypervisor's clock, also after a
    power cut or a clock fault, and a clock is read by round trips to one process. Run ``testbed up`` once on an existing lab.
minor_changes:
  - When a run is refused for a host's clock, the message says how to synchronize that host.
  - The testbed leaves a slow cluster more of its CPU time. Probes add at most a fifth of ``max_rate``, a slow observer is asked for its
    progress less often, and new emulated machines start commands faster.
  - The default ``final_read_timeout`` is at least 12 times the cluster's ``min_operation_timeout``.
