---
paths:
  /v1/economics/accounts:
    get:
      operationId: readAccounts
      summary: Return a snapshot of all accounts with a prefix.
      description: >-
        The sum of all balances is that of all deposits, whatever is being paid. An answer has at most 10,000 accounts;
        `complete` says whether these were all.
      parameters:
        - name: prefix
          in: query
          required: true
          schema: {$ref: "#/components/schemas/EconomicsName"}
      responses:
        "200":
          description: The accounts.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AccountsRead"}
        "400": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
  /v1/economics/accounts/{account}:
    parameters:
      - {$ref: "#/components/parameters/EconomicsAccount"}
    put:
      operationId: openAccount
      summary: Open an account with a deposit; money comes from nowhere else.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AccountOpening"}
      responses:
        "201":
          description: The account.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AccountRead"}
        "400": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
    get:
      operationId: readAccount
      summary: Return an account.
      responses:
        "200":
          description: The account.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AccountRead"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
  /v1/economics/auctions:
    post:
      operationId: createAuction
      summary: Open an auction.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AuctionAsked"}
      responses:
        "201":
          description: The auction.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AuctionCreated"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/economics/auctions/{auction}:
    parameters:
      - {$ref: "#/components/parameters/EconomicsAuction"}
    get:
      operationId: readAuction
      summary: Return an auction with its highest bids.
      responses:
        "200":
          description: The auction.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AuctionRead"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
  /v1/economics/auctions/{auction}/bids:
    parameters:
      - {$ref: "#/components/parameters/EconomicsAuction"}
    post:
      operationId: placeBid
      summary: Place a bid above all earlier ones.
      description: >-
        It is refused with 409 `bid-too-low` (the least amount is the problem's `minimum`), `auction-closed` or
        `own-auction`.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/BidAsked"}
      responses:
        "201":
          description: The bid was accepted.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/BidPlaced"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/economics/auctions/{auction}/async-bids:
    parameters:
      - {$ref: "#/components/parameters/EconomicsAuction"}
    post:
      operationId: placeBidAsync
      summary: Queue a bid, which is recorded within 3 s unless a higher one or the close comes first.
      description: >-
        It is refused like `placeBid` if this node's copy of the auction shows why. The queue is in the node's memory:
        a crash loses it, and a partition delays it.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/BidAsked"}
      responses:
        "202":
          description: The bid was queued.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/BidQueued"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
  /v1/economics/auctions/{auction}/close:
    parameters:
      - {$ref: "#/components/parameters/EconomicsAuction"}
    post:
      operationId: closeAuction
      summary: Close an auction and return the winner; idempotent.
      responses:
        "200":
          description: The auction is closed.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AuctionClosed"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/economics/auctions/{auction}/settlement:
    parameters:
      - {$ref: "#/components/parameters/EconomicsAuction"}
    post:
      operationId: settleAuction
      summary: Let the winner pay the seller, once.
      description: >-
        It is refused with 409 `auction-open`, `no-winner` or `insufficient-funds`; the auction then stays as it is.
      responses:
        "201":
          description: This request moved the money.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PaymentRead"}
        "200":
          description: The money was moved earlier; this is the record of that payment.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PaymentRead"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/economics/payments:
    post:
      operationId: makePayment
      summary: Move money between two accounts, once for each key.
      description: >-
        After an answer that leaves it in doubt, ask again with the same `payment`. It is refused with 409
        `insufficient-funds`, `key-reused` or `same-account`.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/PaymentAsked"}
      responses:
        "201":
          description: This request moved the money.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PaymentRead"}
        "200":
          description: An earlier request with this key moved the money; this is its record.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PaymentRead"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "409": {$ref: "#/components/responses/Problem"}
        "413": {$ref: "#/components/responses/Problem"}
        "415": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
        "504": {$ref: "#/components/responses/Problem"}
  /v1/economics/payments/{payment}:
    parameters:
      - {$ref: "#/components/parameters/EconomicsPayment"}
    get:
      operationId: readPayment
      summary: Return a payment; a 404 has the `revision` of the lookup.
      responses:
        "200":
          description: The payment.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PaymentRead"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
        "503": {$ref: "#/components/responses/Problem"}
  /v1/economics/market:
    get:
      operationId: readMarket
      summary: Return the open auctions that this node knows of, the latest first.
      description: >-
        Answered at once, from what the node has itself; in a partition that may be the past.
      parameters:
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
      responses:
        "200":
          description: The market.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/MarketRead"}
        "400": {$ref: "#/components/responses/Problem"}
  /v1/economics/market/{auction}:
    parameters:
      - {$ref: "#/components/parameters/EconomicsAuction"}
    get:
      operationId: readMarketOfAuction
      summary: Return the market data of one open auction that this node knows of.
      responses:
        "200":
          description: Its market data.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/MarketAuctionRead"}
        "400": {$ref: "#/components/responses/Problem"}
        "404": {$ref: "#/components/responses/Problem"}
  /v1/economics/reports/recent_auctions:
    get:
      operationId: readReport
      summary: Return what was completed in a period, as far as this node knows; at most a second old.
      parameters:
        - name: period
          in: query
          schema: {type: string, enum: [last_minute, last_hour, last_day], default: last_hour}
      responses:
        "200":
          description: The report.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ReportRead"}
        "400": {$ref: "#/components/responses/Problem"}
