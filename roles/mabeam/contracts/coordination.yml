---
# The contract of Coordination: groups of agents, consensus. See docs/reference/contracts.md.
title: Coordination
system: mabeam
operations:
  register_agent:
    method: PUT
    path: /v1/coordination/agents/{agent}
    body: {ttl_s: 60, available: false}
    outcomes:
      ok:
        status: 201
        answer: {required: [agent, lease], properties: {agent: {const: "{agent}"}, lease: {type: string}}}
  coordinate_agent_group:
    method: POST
    path: /v1/coordination/groups
    body: {agents: ["{one}", "{two}"], task: contract, steps: 1, timeout_s: 60}
    outcomes:
      ok:
        status: 201
        answer:
          required: [id, agents, task, steps]
          properties:
            id: {type: string, minLength: 1}
            agents: {const: ["{one}", "{two}"]}
            task: {const: contract}
            steps: {const: 1}
        bind: {group: /id}
        side_effects:
          its status can be read on another node: {operation: read_group, outcome: ok, node: another, within: 2s}
          its agents become active:
            operation: read_group
            outcome: ok
            node: another
            answer: {properties: {state: {const: active}}}
            within: 10s
      invalid:
        status: 400
        problem: urn:foundation:problem:invalid-request
        patches:
          no agents: {agents: null}
          no agent: {agents: []}
          an agent twice: {agents: [one, one]}
          an unknown member: {surprise: 1}
          a negative number of steps: {steps: -1}
        malformed:
          a cut off body: '{"agents": ["one"'
      unknown_agent:
        status: 404
        problem: urn:foundation:problem:unknown-agents
        patches:
          unregistered agents: {agents: ["nobody.{unique}"]}
  read_group:
    method: GET
    path: /v1/coordination/groups/{group}
    outcomes:
      ok:
        status: 200
        answer:
          required: [id, mode, state, agents, active_agents, failed_agents]
          properties:
            id: {const: "{group}"}
            mode: {const: normal}
            state: {enum: [initiated, active, completed]}
            agents: {const: ["{one}", "{two}"]}
            active_agents: {type: array}
            failed_agents: {const: []}
      not_found:
        status: 404
        problem: urn:foundation:problem:not-found
  initiate_consensus:
    method: POST
    path: /v1/coordination/consensus
    body: {subject: contract, members: ["{one}", "{two}", "{three}"], timeout_s: 60}
    outcomes:
      ok:
        status: 201
        answer:
          required: [id, members, quorum]
          properties:
            id: {type: string, minLength: 1}
            members: {const: ["{one}", "{two}", "{three}"]}
            quorum: {const: 2}
        bind: {consensus: /id}
        side_effects:
          it can be read on another node: {operation: read_consensus, outcome: open, node: another, within: 2s}
      invalid:
        status: 400
        problem: urn:foundation:problem:invalid-request
        patches:
          no members: {members: null}
          no member: {members: []}
          a quorum that cannot be reached: {quorum: 51}
          an unknown member: {surprise: 1}
  cast_vote:
    method: POST
    path: /v1/coordination/consensus/{consensus}/votes
    body: {agent: "{agent}", vote: approve}
    outcomes:
      ok:
        status: 200
        answer:
          required: [id, agent, vote]
          properties: {id: {const: "{consensus}"}, agent: {const: "{agent}"}, vote: {const: approve}}
      the_last:
        status: 200
        answer: {required: [agent, vote], properties: {agent: {const: "{agent}"}, vote: {const: approve}}}
        side_effects:
          the consensus is completed:
            operation: read_consensus
            outcome: completed
            node: another
            within: 10s
          the event coordination.consensus.completed is delivered:
            operation: read_events
            outcome: ok
            node: another
            answer:
              properties:
                events:
                  contains:
                    required: [topic, payload]
                    properties:
                      topic: {const: coordination.consensus.completed}
                      payload:
                        required: [consensus_id, decision]
                        properties: {consensus_id: {const: "{consensus}"}, decision: {const: approved}}
            within: 10s
      invalid:
        status: 400
        problem: urn:foundation:problem:invalid-request
        patches:
          no vote: {vote: null}
          an invalid vote: {vote: perhaps}
          an unknown member: {surprise: 1}
        unchanged: [read_consensus]
      second_vote:
        status: 409
        problem: urn:foundation:problem:already-voted
        patches:
          the same vote: {vote: approve}
          the other vote: {vote: reject}
        unchanged: [read_consensus]
      stranger:
        status: 403
        problem: urn:foundation:problem:not-a-member
        unchanged: [read_consensus]
      closed:
        status: 409
        problem: urn:foundation:problem:closed
        unchanged: [read_consensus]
      not_found:
        status: 404
        problem: urn:foundation:problem:not-found
  read_consensus:
    method: GET
    path: /v1/coordination/consensus/{consensus}
    outcomes:
      open:
        status: 200
        answer:
          required: [id, votes, completions, outcome]
          properties:
            id: {const: "{consensus}"}
            votes: {const: {}}
            completions: {const: 0}
            outcome: {type: "null"}
      completed:
        status: 200
        answer:
          required: [id, votes, completions, outcome]
          properties:
            id: {const: "{consensus}"}
            votes: {const: {"{one}": approve, "{two}": approve}}
            completions: {const: 1}
            outcome: {type: object, required: [decision], properties: {decision: {const: approved}}}
      not_found:
        status: 404
        problem: urn:foundation:problem:not-found
  subscribe:
    system: foundation
    method: PUT
    path: /v1/events/subscriptions/{subscription}
    body: {subscriber: contract, pattern: coordination.consensus.completed}
    outcomes:
      ok:
        status: 201
  unsubscribe:
    system: foundation
    method: DELETE
    path: /v1/events/subscriptions/{subscription}
    outcomes:
      ok:
        status: 200
  read_events:
    system: foundation
    method: GET
    path: /v1/events/subscriptions/{subscription}/events
    query: {limit: 1000}
    outcomes:
      ok:
        status: 200
        answer: {required: [events], properties: {events: {type: array}}}
cases:
  - name: agents coordinate as a group
    variables: {one: "one.{unique}", two: "two.{unique}"}
    steps:
      - {operation: read_group, outcome: not_found, inputs: {group: "none.{unique}"}}
      - {operation: coordinate_agent_group, outcome: unknown_agent}
      - {operation: register_agent, outcome: ok, inputs: {agent: "{one}"}}
      - {operation: register_agent, outcome: ok, node: another, inputs: {agent: "{two}"}}
      - {operation: coordinate_agent_group, outcome: invalid}
      - {operation: coordinate_agent_group, outcome: ok}
  - name: members come to a consensus
    variables: {one: "one.{unique}", two: "two.{unique}", three: "three.{unique}", subscription: "contract:{unique}"}
    steps:
      - {operation: subscribe, outcome: ok}
      - {operation: read_consensus, outcome: not_found, inputs: {consensus: "none.{unique}"}}
      - {operation: cast_vote, outcome: not_found, inputs: {consensus: "none.{unique}", agent: "{one}"}}
      - {operation: initiate_consensus, outcome: invalid}
      - {operation: initiate_consensus, outcome: ok}
      - {operation: cast_vote, outcome: invalid, inputs: {agent: "{one}"}}
      - {operation: cast_vote, outcome: stranger, inputs: {agent: "nobody.{unique}"}}
      - {operation: cast_vote, outcome: ok, inputs: {agent: "{one}"}}
      - {operation: cast_vote, outcome: second_vote, node: another, inputs: {agent: "{one}"}}
      - {operation: cast_vote, outcome: the_last, node: another, inputs: {agent: "{two}"}}
      - {operation: cast_vote, outcome: closed, inputs: {agent: "{three}"}}
      - {operation: unsubscribe, outcome: ok}
