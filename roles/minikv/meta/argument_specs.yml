---
argument_specs:
  main:
    short_description: One minikv server on each node of the group minikv
    description: Installs and starts the server, and waits until it is healthy.
    options:
      minikv_election_timeout_ms:
        type: int
        default: 200
        description: Shortest time in milliseconds without a heartbeat after which a node calls an election.
      minikv_bugs:
        type: list
        elements: str
        choices: [local_read, early_commit, short_log, old_votes, old_acks, late_term]
        default: []
        description: Planted bugs to switch on.
