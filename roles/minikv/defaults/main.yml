---
# Shortest time in milliseconds without a heartbeat after which a node calls an election.
minikv_election_timeout_ms: 200
# Planted bugs to switch on.
minikv_bugs: []
