---
breaking_changes:
  - >-
    The grid's ``cold start`` loses what the hosts have not synced, and the new column ``power cut`` does that to one
    host of each kind. So a database with ``fsync=off`` fails. If your store syncs only now and then on purpose, set
    ``longest_loss``.
  - >-
    The grid of a twin rehearses its jobs, its certificates and the loss of a host by default. To turn that off, write
    ``rehearse: false`` in ``system.yml``.
  - >-
    A replaced host whose playbooks fail, or that does not rejoin its peers, is a finding. If its peers refuse it, as
    etcd's do without ``member add``, and no ``deploy`` step is given, the cell is not checked. To replace no host,
    write ``rehearse: {replacement: false}``.
  - >-
    A server that exits with an error while no fault is active fails its run, even if it is restarted. To accept that,
    write ``allowed_crashes: [{by: STATUS}]`` in ``system.yml``.
minor_changes:
  - A host that is not replaced for lack of a restore has a cell that is not checked, with the line to add.
  - A replaced host without a backup passes if it returns, even if no load checks its data.
bugfixes:
  - A timer's job that requires a service that fails is a finding. It was not checked.
  - A step of a rehearsal whose command does not end makes its cell inconclusive. It was not checked.
  - >-
    A cell no longer passes while a unit is still stopping, and that stop no longer disturbs the next cell. The grid
    repeats the cell with a fault that outlasts the stop.
