---
minor_changes:
  - A scenario can name a weaker promise with ``workload.promise``, such as an isolation level, ``at least once``,
    ``eventual`` or ``linearizable writes``. ``testbed check`` takes it as ``--promise``.
  - Every anomaly has a ``kind`` in ``results.json``, with counts. The headline names the gravest kind with its total.
  - The anomalies of the workload ``events`` have the same names as those of other workloads.
bugfixes:
  - The headline names a fault only if the anomaly began during or after it.
  - Two reads of a list that contradict each other (``incompatible order``) rule out read committed, as in Elle.
  - Only a cycle of two writes and two reads is called a long fork; the others are ``G-nonadjacent``.
