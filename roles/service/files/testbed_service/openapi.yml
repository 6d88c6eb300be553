---
# The operations that every service has besides its own.
paths:
  /v1/status:
    get:
      operationId: readStatus
      summary: Return this node's status.
      responses:
        "200":
          description: Status of this node.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Status"}
        "400": {$ref: "#/components/responses/Problem"}
  /v1/openapi.json:
    get:
      operationId: readDescription
      summary: Return this description.
      responses:
        "200":
          description: This API description.
          content:
            application/json:
              schema: {type: object}
        "400": {$ref: "#/components/responses/Problem"}
  /metrics:
    get:
      operationId: readMetrics
      summary: Return metrics for Prometheus.
      responses:
        "200":
          description: Metrics in Prometheus' text format.
          content:
            text/plain: {}
        "400": {$ref: "#/components/responses/Problem"}
components:
  responses:
    Problem:
      description: The request had no effect or, with status 504, may have had one.
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
  schemas:
    Status:
      type: object
      required: [node, version, mode, majority_age_s, revision, faulty]
      additionalProperties: false
      properties:
        node: {type: string}
        version: {type: string}
        mode: {type: string, enum: [normal, partition_detected, safe_mode]}
        majority_age_s:
          type: [number, "null"]
          description: Age of the latest request that a majority answered.
        revision: {type: integer, description: Revision of this node's own view.}
        faulty: {type: array, items: {type: string}, description: Bugs that were enabled on purpose.}
    Problem:
      type: object
      required: [type, title, status, detail]
      properties:
        type: {type: string, pattern: "^urn:foundation:problem:[a-z-]+$"}
        title: {type: string}
        status: {type: integer, minimum: 400, maximum: 599}
        detail: {type: string}
