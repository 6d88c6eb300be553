---
# The API of Telemetry, merged into openapi.yml.
paths:
  /v1/telemetry/metrics:
    get:
      operationId: readCurrentMetrics
      summary: Return the metrics of this node as they are now, the same as in Prometheus' format.
      responses:
        "200":
          description: Metrics by name.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CurrentMetrics"}
        "400": {$ref: "#/components/responses/Problem"}
  /v1/telemetry/workflows/{workflow}/events:
    parameters:
      - name: workflow
        in: path
        required: true
        schema: {$ref: "#/components/schemas/Workflow"}
    post:
      operationId: recordWorkflowEvent
      summary: Record a step of a workflow; it is an event with the topic `telemetry.workflow.` and the workflow.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Recording"}
      responses:
        "201":
          description: The step is recorded.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Recorded"}
        "400": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
    get:
      operationId: readWorkflowEvents
      summary: Return the steps of a workflow, in order; empty if none were recorded.
      description: >-
        The store keeps the latest 1024 steps that each service on each node recorded, whatever their workflows are; they
        live through restarts.
      parameters:
        - name: consistency
          in: query
          description: >-
            `linearizable` has every step whose recording was answered before this was asked; `local` is what this node
            has, at once, and may be the past.
          schema: {type: string, enum: [linearizable, local], default: linearizable}
      responses:
        "200":
          description: The steps.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/WorkflowEvents"}
        "400": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
components:
  schemas:
    Workflow:
      type: string
      maxLength: 150
      pattern: "^[A-Za-z0-9_@:-]+(\\.[A-Za-z0-9_@:-]+)*$"
    Step:
      type: string
      pattern: "^[A-Za-z0-9][A-Za-z0-9._:@-]{0,99}$"
    Recording:
      type: object
      required: [step]
      additionalProperties: false
      properties:
        step: {$ref: "#/components/schemas/Step"}
        measurements:
          type: object
          maxProperties: 32
          propertyNames: {pattern: "^[a-z][a-z0-9_]{0,39}$"}
          additionalProperties: {type: number}
        metadata: {$ref: "#/components/schemas/Metadata"}
    Recorded:
      type: object
      required: [workflow, step, revision]
      additionalProperties: false
      properties:
        workflow: {$ref: "#/components/schemas/Workflow"}
        step: {$ref: "#/components/schemas/Step"}
        revision: {type: integer, minimum: 1}
    WorkflowEvents:
      type: object
      required: [workflow, events]
      additionalProperties: false
      properties:
        workflow: {$ref: "#/components/schemas/Workflow"}
        events:
          type: array
          items:
            type: object
            required: [step, measurements, metadata, source, recorded_s, revision]
            additionalProperties: false
            properties:
              step: {type: string}
              measurements: {type: object, additionalProperties: {type: number}}
              metadata: {type: object}
              source: {type: string, description: Service and node that recorded it.}
              recorded_s: {type: number, description: By the clock of that node.}
              revision: {type: integer, minimum: 1}
    CurrentMetrics:
      type: object
      required: [node, time_s, metrics]
      additionalProperties: false
      properties:
        node: {type: string}
        time_s: {type: number}
        metrics:
          type: array
          items:
            type: object
            required: [name, type, about, samples]
            additionalProperties: false
            properties:
              name: {type: string}
              type: {type: string, enum: [counter, gauge, histogram, summary, info, unknown]}
              about: {type: string}
              samples:
                type: array
                items:
                  type: object
                  required: [name, labels, value]
                  additionalProperties: false
                  properties:
                    name: {type: string}
                    labels: {type: object, additionalProperties: {type: string}}
                    value: {type: number}
