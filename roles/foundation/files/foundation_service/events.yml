---
# The API of Events, merged into openapi.yml.
paths:
  /v1/events:
    post:
      operationId: publishEvent
      summary: Publish an event.
      description: >-
        Without an `id`, each request that is done is one event. With one, a request whose `id` was published within the
        last 600 s by anybody has no second effect: it is answered 200 with the revision of the event that is there,
        whatever it asked for.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Publishing"}
      responses:
        "200":
          description: An event with this id was published earlier.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Published"}
        "201":
          description: The event is published.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Published"}
        "400": {$ref: "#/components/responses/Problem"}
        "403": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/events/subscriptions/{name}:
    parameters:
      - $ref: "#/components/parameters/name"
    put:
      operationId: subscribe
      summary: Subscribe to the topics that match a pattern; idempotent.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Subscribing"}
      responses:
        "200":
          description: The same subscription already existed.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Subscription"}
        "201":
          description: The subscription was created.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Subscription"}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
    get:
      operationId: readSubscription
      summary: Return a subscription.
      responses:
        "200":
          description: The subscription already exists.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Subscription"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
    delete:
      operationId: unsubscribe
      summary: Delete a subscription and return it.
      responses:
        "200":
          description: The subscription no longer exists.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Subscription"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/events/subscriptions/{name}/events:
    parameters:
      - $ref: "#/components/parameters/name"
    get:
      operationId: readEvents
      summary: Return the events of a subscription after a revision, in order; wait for one.
      description: >-
        Ask again with `after` set to the `revision` of the answer: nothing is missed and nothing comes twice, also from
        another node, after a partition, or after a restart of the service. A node has the latest 10000 changes of
        everything that foundation keeps, unless the store was compacted; beyond them it answers 410 with the `oldest`
        revision to go on from. On a node that is cut off, the events are those of the past.
      parameters:
        - name: after
          in: query
          description: Revision of the latest answer; by default that of the subscription.
          schema: {type: integer, minimum: 0}
        - name: limit
          in: query
          description: Approximate number of events in an answer; events of one revision are never split.
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
        - name: wait_s
          in: query
          description: How long to wait for an event.
          schema: {type: number, minimum: 0, maximum: 30, default: 0}
      responses:
        "200":
          description: Events; empty if there were none in time.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Events"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "410": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
components:
  schemas:
    Topic:
      type: string
      maxLength: 200
      pattern: "^[A-Za-z0-9_@:-]+(\\.[A-Za-z0-9_@:-]+)*$"
      description: Words separated by dots. `registry.` and `telemetry.` are reserved for the services.
    Pattern:
      type: string
      maxLength: 200
      pattern: "^([A-Za-z0-9_@:-]+|[*#])(\\.([A-Za-z0-9_@:-]+|[*#]))*$"
      description: A topic in which `*` matches one word and `#` any number of words, including none.
    Publishing:
      type: object
      required: [topic]
      additionalProperties: false
      properties:
        topic: {$ref: "#/components/schemas/Topic"}
        payload: {type: object, description: Any data.}
        id:
          type: string
          pattern: "^[A-Za-z0-9][A-Za-z0-9._:@-]{0,199}$"
          description: Makes a retry harmless.
    Published:
      type: object
      required: [topic, revision]
      additionalProperties: false
      properties:
        topic: {$ref: "#/components/schemas/Topic"}
        revision: {type: integer, minimum: 1, description: "The event's position in the order of all events; several may share one."}
    Subscribing:
      type: object
      required: [subscriber, pattern]
      additionalProperties: false
      properties:
        subscriber: {$ref: "#/components/schemas/Owner"}
        pattern: {$ref: "#/components/schemas/Pattern"}
    Subscription:
      type: object
      required: [name, subscriber, pattern, revision]
      additionalProperties: false
      properties:
        name: {$ref: "#/components/schemas/Name"}
        subscriber: {$ref: "#/components/schemas/Owner"}
        pattern: {$ref: "#/components/schemas/Pattern"}
        revision: {type: integer, minimum: 1, description: Events after this one are delivered.}
    Events:
      type: object
      required: [events, revision]
      additionalProperties: false
      properties:
        events:
          type: array
          items:
            type: object
            required: [topic, payload, source, published_s, revision]
            additionalProperties: false
            properties:
              topic: {type: string}
              payload: {type: object}
              source: {type: string, description: "Service and node that wrote it, or `registry`."}
              published_s:
                type: [number, "null"]
                description: By the clock of the node that wrote it; null for a change of the registry.
              revision: {type: integer, minimum: 1}
        revision: {type: integer, description: Continue from here.}
