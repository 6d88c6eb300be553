---
# The contract of ProcessRegistry: register/3, lookup/1, unregister/1. See docs/reference/contracts.md.
title: ProcessRegistry
system: foundation
operations:
  register:
    method: PUT
    path: /v1/registry/names/{name}
    body: {owner: "{owner}"}
    outcomes:
      ok:
        status: 201
        answer: &registration
          type: object
          required: [name, owner, metadata, lease, revision]
          properties:
            name: {const: "{name}"}
            owner: {const: "{owner}"}
            metadata: {type: object}
            lease: {type: "null"}
            revision: {type: integer, minimum: 1}
        side_effects: &registered
          the owner is found on another node: {operation: lookup, outcome: ok, node: another, within: 2s}
          the registration is published:
            operation: read_changes
            outcome: ok
            node: another
            answer:
              properties:
                changes:
                  contains:
                    required: [change, name, owner]
                    properties: {change: {const: registered}, name: {const: "{name}"}, owner: {const: "{owner}"}}
            within: 2s
          the event registry.registered is delivered:
            operation: read_events
            outcome: ok
            node: another
            answer:
              properties:
                events:
                  contains:
                    required: [topic, payload]
                    properties:
                      topic: {const: registry.registered}
                      payload: {const: {name: "{name}", owner: "{owner}"}}
            within: 2s
      already_registered:
        status: 409
        problem: urn:foundation:problem:already-registered
        answer: {required: [owner], properties: {owner: {const: "{holder}"}}}
        unchanged: [lookup]
      invalid:
        status: 400
        problem: urn:foundation:problem:invalid-request
        patches:
          no owner: {owner: null}
          an owner that is not a text: {owner: 7}
          an empty owner: {owner: ""}
          an unknown member: {surprise: 1}
          metadata that is not a mapping: {metadata: one}
          an invalid lease: {lease: "-1"}
        malformed:
          nothing: ""
          a cut off body: '{"owner": "one'
          a number that is not valid JSON: '{"owner": NaN}'
        unchanged: [lookup]
      too_large:
        status: 413
        problem: urn:foundation:problem:too-large
        patches:
          a body of 70,000 characters: {owner: "{large}"}
        unchanged: [lookup]
  register_with_lease:
    method: PUT
    path: /v1/registry/names/{name}
    body: {owner: "{owner}", lease: "{lease}"}
    outcomes:
      ok:
        status: 201
        answer:
          required: [name, owner, lease]
          properties: {name: {const: "{name}"}, owner: {const: "{owner}"}, lease: {const: "{lease}"}}
      lease_not_found:
        status: 404
        problem: urn:foundation:problem:lease-not-found
        unchanged: [lookup]
  lookup:
    method: GET
    path: /v1/registry/names/{name}
    outcomes:
      ok:
        status: 200
        answer: *registration
      monitored:
        status: 200
        answer: {required: [owner, lease], properties: {owner: {const: "{owner}"}, lease: {const: "{lease}"}}}
      not_found:
        status: 404
        problem: urn:foundation:problem:not-found
  unregister:
    method: DELETE
    path: /v1/registry/names/{name}
    outcomes:
      ok:
        status: 200
        answer:
          required: [name, owner]
          properties: {name: {const: "{name}"}, owner: {const: "{owner}"}}
        side_effects: &unregistered
          no owner is found on another node: {operation: lookup, outcome: not_found, node: another, within: 2s}
          the end of the registration is published:
            operation: read_changes
            outcome: ok
            node: another
            answer:
              properties:
                changes:
                  contains:
                    required: [change, name, owner]
                    properties: {change: {const: unregistered}, name: {const: "{name}"}, owner: {const: "{owner}"}}
            within: 2s
          the event registry.unregistered is delivered:
            operation: read_events
            outcome: ok
            node: another
            answer:
              properties:
                events:
                  contains:
                    required: [topic, payload]
                    properties:
                      topic: {const: registry.unregistered}
                      payload: {const: {name: "{name}", owner: "{owner}"}}
            within: 2s
      not_found:
        status: 404
        problem: urn:foundation:problem:not-found
        unchanged: [lookup]
  grant_lease:
    method: POST
    path: /v1/registry/leases
    body: {ttl_s: 60}
    outcomes:
      ok:
        status: 201
        answer: {required: [lease, ttl_s], properties: {lease: {type: string}, ttl_s: {type: integer, minimum: 60}}}
        bind: {lease: /lease}
      invalid:
        status: 400
        problem: urn:foundation:problem:invalid-request
        patches:
          a negative time: {ttl_s: -1}
          a time without end: {ttl_s: 1000000000}
          a time that is not a number: {ttl_s: long}
  end_lease:
    method: DELETE
    path: /v1/registry/leases/{lease}
    outcomes:
      the_owner_is_gone:
        status: 204
        side_effects: *unregistered
      ok:
        status: 204
      not_found:
        status: 404
        problem: urn:foundation:problem:lease-not-found
  read_status:
    method: GET
    path: /v1/status
    outcomes:
      ok:
        status: 200
        answer: {required: [mode, revision], properties: {mode: {const: normal}, revision: {type: integer}}}
        bind: {start: /revision}
  read_changes:
    method: GET
    path: /v1/registry/changes
    query: {after: "{start}", limit: 1000, wait_s: 1}
    outcomes:
      ok:
        status: 200
        answer: {required: [changes, revision], properties: {changes: {type: array}, revision: {type: integer}}}
  subscribe:
    method: PUT
    path: /v1/events/subscriptions/{subscription}
    body: {subscriber: contract, pattern: "registry.*"}
    outcomes:
      ok:
        status: 201
  unsubscribe:
    method: DELETE
    path: /v1/events/subscriptions/{subscription}
    outcomes:
      ok:
        status: 200
  read_events:
    method: GET
    path: /v1/events/subscriptions/{subscription}/events
    query: {limit: 1000}
    outcomes:
      ok:
        status: 200
        answer: {required: [events], properties: {events: {type: array}}}
cases:
  - name: a name has one owner until it is unregistered
    variables: {name: "contract:{unique}", subscription: "contract:{unique}", owner: one, holder: one}
    steps:
      - {operation: read_status, outcome: ok}
      - {operation: subscribe, outcome: ok}
      - {operation: lookup, outcome: not_found}
      - {operation: register, outcome: invalid}
      - {operation: register, outcome: too_large}
      - {operation: register, outcome: ok}
      - {operation: register, outcome: already_registered, node: another, inputs: {owner: two}}
      - {operation: register, outcome: already_registered}
      - {operation: register, outcome: invalid}
      - {operation: unregister, outcome: ok, node: another}
      - {operation: unregister, outcome: not_found}
      - {operation: register, outcome: ok, node: another, inputs: {owner: two}}
      - {operation: unregister, outcome: ok, inputs: {owner: two}}
      - {operation: unsubscribe, outcome: ok}
  - name: an owner whose lease ends is monitored, and loses its name
    variables: {name: "contract:{unique}", subscription: "contract:{unique}", owner: one}
    steps:
      - {operation: read_status, outcome: ok}
      - {operation: subscribe, outcome: ok}
      - {operation: grant_lease, outcome: invalid}
      - {operation: grant_lease, outcome: ok}
      - {operation: register_with_lease, outcome: ok}
      - {operation: lookup, outcome: monitored, node: another}
      - {operation: end_lease, outcome: the_owner_is_gone, node: another}
      - {operation: end_lease, outcome: not_found}
      - {operation: register_with_lease, outcome: lease_not_found}
      - {operation: unsubscribe, outcome: ok}
  - name: a name that was unregistered is monitored no longer
    variables: {name: "contract:{unique}", subscription: "contract:{unique}", owner: one, holder: one}
    steps:
      - {operation: read_status, outcome: ok}
      - {operation: subscribe, outcome: ok}
      - {operation: grant_lease, outcome: ok}
      - {operation: register_with_lease, outcome: ok, inputs: {owner: two}}
      - {operation: unregister, outcome: ok, inputs: {owner: two}}
      - {operation: register, outcome: ok}
      - {operation: end_lease, outcome: ok}
      - {operation: lookup, outcome: ok, node: another}
      - {operation: unregister, outcome: ok}
      - {operation: unsubscribe, outcome: ok}
