# yaml-language-server: $schema=schemas/pipeline.schema.json
---
# The CI pipeline of this project; docs/reference/pipeline.md explains each key.
# The time limit of the unit tests needs four fast cores, or eight slow ones. On two, add `-e limit_scale=4`.
name: Foundation Testbed
stages:
  - name: Unit Tests
    time_limit: 300s
    parallel: true
    commands: [make unit]

  - name: Service Integration Tests
    time_limit: 600s
    parallel: true
    cluster: inventories/ci
    contracts: [all]
    scenarios: [foundation_registry_partition]

  - name: Multi-Node Integration Tests
    time_limit: 1200s
    commands: [make nodes]

  - name: Performance Tests
    time_limit: 900s
    required: [main, release]
    cluster: inventories/ci
    # high_frequency_trading needs two idle cores, which a CI runner may not have
    scenarios: [normal_business_operations, steady_state_coordination, agent_coordination_burst, trading_throughput]
    variables: {time_scale: 0.3}

  - name: Chaos Engineering Tests
    time_limit: 1800s
    contexts: [release]
    cluster: inventories/ci
    scenarios:
      - foundation_registry_partition
      - foundation_events_partition
      - mabeam_consensus_partition
      - mabeam_split_brain
      - mabeam_auctions_partition
