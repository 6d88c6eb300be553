---
openapi: 3.1.0
info:
  title: foundation
  version: "1"
  summary: ProcessRegistry, Events and Telemetry of the Foundation Testbed.
  description: >-
    Every operation has one of three outcomes. Done: a 2xx, or a 4xx that answers a question (404, 409). Certainly not
    done: any other 4xx, and 503. Possibly done, now or later: 504 with the type `urn:foundation:problem:indeterminate`,
    or no answer at all. Nothing is retried inside.
servers:
  - url: /
paths:
  /v1/registry/names/{name}:
    parameters:
      - $ref: "#/components/parameters/name"
    put:
      operationId: registerName
      summary: Register a free name.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Registering"}
      responses:
        "201":
          description: The name belongs to the owner.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Registration"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
    get:
      operationId: lookupName
      summary: Look up the owner of a name.
      parameters:
        - name: consistency
          in: query
          description: >-
            `linearizable` sees every registration that was answered before it was asked; `local` is what this node
            has, at once, and may be the past.
          schema: {type: string, enum: [linearizable, local], default: linearizable}
      responses:
        "200":
          description: The name has an owner.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Registration"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
    delete:
      operationId: unregisterName
      summary: Delete a registration and return it.
      responses:
        "200":
          description: The name has no owner.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Registration"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/registry/changes:
    get:
      operationId: readRegistryChanges
      summary: Return the changes after a revision, in order; wait for one.
      description: >-
        Ask again with `after` set to the `revision` of the answer: nothing is missed and nothing comes twice, also from
        another node, after a partition, or after a restart of the service. A node has the latest 10000 changes unless the
        store was compacted; beyond them it answers 410 with the `oldest` revision to go on from.
      parameters:
        - name: after
          in: query
          description: Revision of the latest answer; by default this node's current one.
          schema: {type: integer, minimum: 0}
        - name: limit
          in: query
          description: Approximate number of changes in an answer; changes of one revision are never split.
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
        - name: wait_s
          in: query
          description: How long to wait for a change.
          schema: {type: number, minimum: 0, maximum: 30, default: 0}
      responses:
        "200":
          description: Changes; empty if there were none in time.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Changes"}
        "400": {$ref: "#/components/responses/Problem"}
        "410": {$ref: "#/components/responses/Problem"}
  /v1/registry/leases:
    post:
      operationId: grantLease
      summary: Create a lease; its registrations are deleted when it ends.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [ttl_s]
              additionalProperties: false
              properties:
                ttl_s: {type: integer, minimum: 1, maximum: 86400}
      responses:
        "201":
          description: The lease is active.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Lease"}
        "400": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/registry/leases/{lease}:
    parameters:
      - $ref: "#/components/parameters/lease"
    delete:
      operationId: revokeLease
      summary: End a lease, and every registration with it.
      responses:
        "204":
          description: The lease has ended.
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/registry/leases/{lease}/keepalive:
    parameters:
      - $ref: "#/components/parameters/lease"
    post:
      operationId: keepLeaseAlive
      summary: Renew a lease.
      responses:
        "200":
          description: The lease was renewed for its full time.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Lease"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
components:
  parameters:
    name:
      name: name
      in: path
      required: true
      schema: {$ref: "#/components/schemas/Name"}
    lease:
      name: lease
      in: path
      required: true
      schema: {$ref: "#/components/schemas/LeaseId"}
  schemas:
    Name:
      type: string
      pattern: "^[A-Za-z0-9][A-Za-z0-9._:@-]{0,199}$"
    Owner:
      type: string
      pattern: "^[A-Za-z0-9][A-Za-z0-9._:@-]{0,199}$"
    LeaseId:
      type: string
      pattern: "^[1-9][0-9]{0,18}$"
    Metadata:
      type: object
      maxProperties: 16
      propertyNames: {pattern: "^[a-z][a-z0-9_]{0,39}$"}
      additionalProperties: {type: string, maxLength: 256}
    Registering:
      type: object
      required: [owner]
      additionalProperties: false
      properties:
        owner: {$ref: "#/components/schemas/Owner"}
        lease:
          $ref: "#/components/schemas/LeaseId"
        metadata: {$ref: "#/components/schemas/Metadata"}
    Registration:
      type: object
      required: [name, owner, metadata, lease, revision]
      additionalProperties: false
      properties:
        name: {$ref: "#/components/schemas/Name"}
        owner: {$ref: "#/components/schemas/Owner"}
        metadata: {$ref: "#/components/schemas/Metadata"}
        lease:
          description: The lease that it depends on; null if it stays until it is unregistered.
          anyOf:
            - $ref: "#/components/schemas/LeaseId"
            - type: "null"
        revision: {type: integer, description: The revision that registered it., minimum: 1}
    Changes:
      type: object
      required: [changes, revision]
      additionalProperties: false
      properties:
        changes:
          type: array
          items:
            type: object
            required: [change, name, owner, revision]
            additionalProperties: false
            properties:
              change: {type: string, enum: [registered, unregistered]}
              name: {$ref: "#/components/schemas/Name"}
              owner: {type: [string, "null"]}
              revision: {type: integer}
        revision: {type: integer, description: Continue from here.}
    Lease:
      type: object
      required: [lease, ttl_s]
      additionalProperties: false
      properties:
        lease: {$ref: "#/components/schemas/LeaseId"}
        ttl_s: {type: integer, minimum: 1}
