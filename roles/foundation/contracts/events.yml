---
# The contract of Events: publish/2, subscribe/2. See docs/reference/contracts.md.
title: Events
system: foundation
operations:
  subscribe:
    method: PUT
    path: /v1/events/subscriptions/{subscription}
    body: {subscriber: "{subscriber}", pattern: "{pattern}"}
    outcomes:
      ok:
        status: 201
        answer: &subscription
          required: [name, subscriber, pattern, revision]
          properties:
            name: {const: "{subscription}"}
            subscriber: {const: "{subscriber}"}
            pattern: {const: "{pattern}"}
            revision: {type: integer, minimum: 1}
        side_effects:
          it is registered on another node: {operation: read_subscription, outcome: ok, node: another, within: 2s}
          nothing is delivered yet: {operation: read_events, outcome: none, within: 2s}
      the_same:
        status: 200
        answer: *subscription
        unchanged: [read_subscription]
      already_subscribed:
        status: 409
        problem: urn:foundation:problem:already-subscribed
        unchanged: [read_subscription]
      invalid:
        status: 400
        problem: urn:foundation:problem:invalid-request
        patches:
          no subscriber: {subscriber: null}
          no pattern: {pattern: null}
          a pattern without a word: {pattern: ""}
          a pattern with an empty word: {pattern: "a..b"}
          an unknown member: {surprise: 1}
        malformed:
          a cut off body: '{"subscriber": "one"'
        unchanged: [read_subscription]
  read_subscription:
    method: GET
    path: /v1/events/subscriptions/{subscription}
    outcomes:
      ok:
        status: 200
        answer: *subscription
      not_found:
        status: 404
        problem: urn:foundation:problem:not-found
  unsubscribe:
    method: DELETE
    path: /v1/events/subscriptions/{subscription}
    outcomes:
      ok:
        status: 200
        answer: *subscription
        side_effects:
          it is gone on another node: {operation: read_subscription, outcome: not_found, node: another, within: 2s}
          nothing can be read any more: {operation: read_events, outcome: not_found, node: another, within: 2s}
      not_found:
        status: 404
        problem: urn:foundation:problem:not-found
  publish:
    method: POST
    path: /v1/events
    body: {topic: "{topic}", payload: {message: contract, number: "{number}"}, id: "{id}"}
    outcomes:
      ok:
        status: 201
        answer: &published
          required: [topic, revision]
          properties: {topic: {const: "{topic}"}, revision: {type: integer, minimum: 1}}
        bind: {published: /revision}
        side_effects:
          it is delivered to a subscriber on this node: &delivered
            operation: read_events
            outcome: some
            answer: &event
              properties:
                events:
                  contains:
                    required: [topic, payload, revision]
                    properties:
                      topic: {const: "{topic}"}
                      payload: {const: {message: contract, number: "{number}"}}
                      revision: {const: "{published}"}
            within: 2s
          it is delivered to a subscriber on another node:
            operation: read_events
            outcome: some
            node: another
            answer: *event
            within: 2s
      repeated:
        status: 200
        answer: {required: [revision], properties: {revision: {const: "{published}"}}}
        unchanged: [read_events]
      not_chosen:
        status: 201
        answer: *published
        unchanged: [read_events]
      reserved_topic:
        status: 403
        problem: urn:foundation:problem:reserved-topic
        unchanged: [read_events]
      invalid:
        status: 400
        problem: urn:foundation:problem:invalid-request
        patches:
          no topic: {topic: null}
          a topic without a word: {topic: ""}
          a topic with an empty word: {topic: "a..b"}
          a pattern in place of a topic: {topic: "a.*"}
          a payload that is not a mapping: {payload: one}
          an unknown member: {surprise: 1}
        malformed:
          a cut off body: '{"topic": "a"'
        unchanged: [read_events]
      too_large:
        status: 413
        problem: urn:foundation:problem:too-large
        patches:
          a payload of 70,000 characters: {payload: {message: "{large}"}}
        unchanged: [read_events]
  read_events:
    method: GET
    path: /v1/events/subscriptions/{subscription}/events
    query: {limit: 1000}
    volatile: [/revision]
    outcomes:
      none:
        status: 200
        answer: {required: [events, revision], properties: {events: {const: []}, revision: {type: integer}}}
      some:
        status: 200
        answer:
          required: [events, revision]
          properties:
            events: {type: array, minItems: 1, maxItems: 1}
            revision: {type: integer}
      not_found:
        status: 404
        problem: urn:foundation:problem:not-found
cases:
  - name: what is published reaches those who subscribed, once
    variables:
      subscription: "contract:{unique}"
      subscriber: one
      topic: "contract.{unique}.told"
      pattern: "contract.{unique}.*"
      number: 7
      id: "contract:{unique}"
    steps:
      - {operation: read_subscription, outcome: not_found}
      - {operation: read_events, outcome: not_found}
      - {operation: subscribe, outcome: invalid}
      - {operation: subscribe, outcome: ok}
      - {operation: subscribe, outcome: the_same, node: another}
      - {operation: subscribe, outcome: already_subscribed, node: another, inputs: {subscriber: two}}
      - {operation: publish, outcome: invalid}
      - {operation: publish, outcome: too_large}
      - {operation: publish, outcome: reserved_topic, inputs: {topic: registry.registered, id: "own:{unique}"}}
      - {operation: publish, outcome: not_chosen, inputs: {topic: "other.{unique}", id: "other:{unique}"}}
      - {operation: publish, outcome: ok, node: another}
      - {operation: publish, outcome: repeated}
      - {operation: unsubscribe, outcome: ok}
      - {operation: unsubscribe, outcome: not_found}
