---
paths:
  /v1/coordination/status:
    get:
      operationId: readCoordination
      summary: Return the coordinator, as far as this node knows.
      responses:
        "200":
          description: Status of Coordination on this node.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CoordinationStatus"}
        "400": {$ref: "#/components/responses/Problem"}
  /v1/coordination/agents/{agent}:
    parameters:
      - {$ref: "#/components/parameters/CoordinationAgent"}
    put:
      operationId: registerAgent
      summary: Register an agent for as long as its lease is kept alive.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AgentRegistering"}
      responses:
        "201":
          description: The agent is registered.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AgentRegistered"}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
    get:
      operationId: readAgent
      summary: Return an agent.
      responses:
        "200":
          description: The agent.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AgentRecord"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
    delete:
      operationId: removeAgent
      summary: Unregister an agent.
      responses:
        "204":
          description: The agent is not registered.
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/coordination/agents/{agent}/heartbeat:
    parameters:
      - {$ref: "#/components/parameters/CoordinationAgent"}
    post:
      operationId: keepAgentAlive
      summary: Renew the lease and return the agent's assignments, as far as this node knows.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AgentBeat"}
      responses:
        "200":
          description: The agent is alive.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AgentDuties"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/coordination/agents/{agent}/resources:
    parameters:
      - {$ref: "#/components/parameters/CoordinationAgent"}
    get:
      operationId: readAgentResources
      summary: Return what an agent has of each resource, as far as this node knows.
      responses:
        "200":
          description: The agent's resources.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AgentResources"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
  /v1/coordination/groups:
    post:
      operationId: coordinateAgentGroup
      summary: Create a group of agents for a task.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/GroupAsked"}
      responses:
        "201":
          description: The group.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/GroupPlan"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/coordination/groups/{group}:
    parameters:
      - {$ref: "#/components/parameters/CoordinationGroup"}
    get:
      operationId: readAgentGroup
      summary: Return a group's progress.
      parameters:
        - name: consistency
          in: query
          schema: {type: string, enum: [linearizable, local], default: linearizable}
      responses:
        "200":
          description: The group's progress.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/GroupStatus"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/coordination/groups/{group}/slots/{slot}/reports:
    parameters:
      - {$ref: "#/components/parameters/CoordinationGroup"}
    post:
      operationId: reportSteps
      summary: Report how many steps of a slot are done.
      parameters:
        - name: slot
          in: path
          required: true
          schema: {type: integer, minimum: 0, maximum: 49}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/StepsReport"}
      responses:
        "200":
          description: The progress was recorded.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/StepsReported"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/coordination/consensus:
    post:
      operationId: initiateConsensus
      summary: Create a proposal.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ProposalAsked"}
      responses:
        "201":
          description: The proposal.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Proposal"}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/coordination/consensus/{consensus}:
    parameters:
      - {$ref: "#/components/parameters/CoordinationConsensus"}
    get:
      operationId: readConsensus
      summary: Return a proposal, its votes, and what was decided.
      responses:
        "200":
          description: Current status.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ConsensusStatus"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/coordination/consensus/{consensus}/votes:
    parameters:
      - {$ref: "#/components/parameters/CoordinationConsensus"}
    post:
      operationId: castVote
      summary: Cast the one vote of a member.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Vote"}
      responses:
        "200":
          description: The vote was counted.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/VoteCast"}
        "400": {$ref: "#/components/responses/Problem"}
        "403": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/coordination/pools:
    post:
      operationId: createPool
      summary: Make a pool of resources.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/PoolAsked"}
      responses:
        "201":
          description: The pool.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Pool"}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/coordination/pools/{pool}:
    parameters:
      - {$ref: "#/components/parameters/CoordinationPool"}
    get:
      operationId: readPool
      summary: Return a pool, and the allocation that has it.
      responses:
        "200":
          description: The pool.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Pool"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/coordination/allocations:
    post:
      operationId: allocateResources
      summary: Share a pool among some agents.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AllocationAsked"}
      responses:
        "201":
          description: The pool will be shared.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AllocationPlan"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/coordination/allocations/{allocation}:
    parameters:
      - {$ref: "#/components/parameters/CoordinationAllocation"}
    get:
      operationId: readAllocation
      summary: Return an allocation and its shares.
      responses:
        "200":
          description: Current status.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AllocationStatus"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
    delete:
      operationId: releaseAllocation
      summary: Release an allocation.
      responses:
        "204":
          description: The allocation was released.
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/coordination/allocations/{allocation}/usage/{agent}:
    parameters:
      - {$ref: "#/components/parameters/CoordinationAllocation"}
      - {$ref: "#/components/parameters/CoordinationAgent"}
    put:
      operationId: reportUse
      summary: Change an agent's demand.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/UseReport"}
      responses:
        "200":
          description: The shares will be adjusted to it.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UseReported"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
components:
  parameters:
    CoordinationAgent:
      name: agent
      in: path
      required: true
      schema: {$ref: "#/components/schemas/CoordinationName"}
    CoordinationGroup:
      name: group
      in: path
      required: true
      schema: {$ref: "#/components/schemas/CoordinationName"}
    CoordinationConsensus:
      name: consensus
      in: path
      required: true
      schema: {$ref: "#/components/schemas/CoordinationName"}
    CoordinationPool:
      name: pool
      in: path
      required: true
      schema: {$ref: "#/components/schemas/CoordinationName"}
    CoordinationAllocation:
      name: allocation
      in: path
      required: true
      schema: {$ref: "#/components/schemas/CoordinationName"}
