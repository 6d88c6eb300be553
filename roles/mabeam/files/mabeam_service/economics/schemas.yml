---
# Schemas for the requests and answers of Economics.
components:
  parameters:
    EconomicsAccount:
      name: account
      in: path
      required: true
      schema: {$ref: "#/components/schemas/EconomicsName"}
    EconomicsAuction:
      name: auction
      in: path
      required: true
      schema: {$ref: "#/components/schemas/EconomicsName"}
    EconomicsPayment:
      name: payment
      in: path
      required: true
      schema: {$ref: "#/components/schemas/EconomicsPaymentName"}
  schemas:
    EconomicsName:
      type: string
      pattern: "^[A-Za-z0-9][A-Za-z0-9._:@-]{0,199}$"
    EconomicsPaymentKey:
      description: Chosen by the client; keys of settlements are reserved.
      type: string
      pattern: "^(?!auction:)[A-Za-z0-9][A-Za-z0-9._:@-]{0,199}$"
    EconomicsPaymentName:
      description: The client's key; for a settlement, `auction:` and the auction's name.
      type: string
      pattern: "^[A-Za-z0-9][A-Za-z0-9._:@-]{0,255}$"
    EconomicsAmount: {type: integer, minimum: 1, maximum: 1000000000000, description: Minor units.}
    EconomicsMoney: {type: integer, minimum: 0, description: Minor units.}
    EconomicsSeconds: {type: number, description: Since 1970 (UTC).}
    EconomicsRevision: {type: integer, minimum: 0}
    EconomicsSecondsOrNull: {type: [number, "null"], description: Since 1970 (UTC).}
    AccountOpening:
      type: object
      required: [deposit]
      additionalProperties: false
      properties:
        deposit: {type: integer, minimum: 0, maximum: 1000000000000, description: Minor units.}
    AccountRead:
      type: object
      required: [account, balance, deposit, revision]
      additionalProperties: false
      properties:
        account: {$ref: "#/components/schemas/EconomicsName"}
        balance: {$ref: "#/components/schemas/EconomicsMoney"}
        deposit: {$ref: "#/components/schemas/EconomicsMoney"}
        revision: {type: integer, minimum: 1, description: The revision that changed it last.}
    AccountsRead:
      type: object
      required: [accounts, complete, revision]
      additionalProperties: false
      properties:
        accounts: {type: array, items: {$ref: "#/components/schemas/AccountRead"}}
        complete: {type: boolean}
        revision: {type: integer, minimum: 1, description: All accounts are as of this one.}
    AuctionAsked:
      type: object
      required: [title, seller]
      additionalProperties: false
      properties:
        id: {$ref: "#/components/schemas/EconomicsName"}
        title: {type: string, minLength: 1, maxLength: 200}
        seller: {$ref: "#/components/schemas/EconomicsName"}
        starting_price: {$ref: "#/components/schemas/EconomicsAmount"}
        reserve_price:
          type: integer
          minimum: 0
          maximum: 1000000000000
          description: The highest bid does not win if it is below this.
        increment: {$ref: "#/components/schemas/EconomicsAmount"}
        duration_s:
          type: number
          exclusiveMinimum: 0
          maximum: 31536000
          description: Time after which a node closes the auction; without it only a request does.
    BidAsked:
      type: object
      required: [bidder, amount]
      additionalProperties: false
      properties:
        bidder: {$ref: "#/components/schemas/EconomicsName"}
        amount: {$ref: "#/components/schemas/EconomicsAmount"}
    BidQueued:
      type: object
      required: [auction, bidder, amount]
      additionalProperties: false
      properties:
        auction: {$ref: "#/components/schemas/EconomicsName"}
        bidder: {$ref: "#/components/schemas/EconomicsName"}
        amount: {$ref: "#/components/schemas/EconomicsAmount"}
    BidPlaced:
      type: object
      required: [auction, bid, bidder, amount, placed_s, revision]
      additionalProperties: false
      properties:
        auction: {$ref: "#/components/schemas/EconomicsName"}
        bid: {type: integer, minimum: 1, description: Its number in the auction.}
        bidder: {$ref: "#/components/schemas/EconomicsName"}
        amount: {$ref: "#/components/schemas/EconomicsAmount"}
        placed_s: {$ref: "#/components/schemas/EconomicsSeconds"}
        revision: {$ref: "#/components/schemas/EconomicsRevision"}
    BidShown:
      type: object
      required: [bid, bidder, amount, placed_s]
      additionalProperties: false
      properties:
        bid: {type: integer, minimum: 1}
        bidder: {$ref: "#/components/schemas/EconomicsName"}
        amount: {$ref: "#/components/schemas/EconomicsAmount"}
        placed_s: {$ref: "#/components/schemas/EconomicsSeconds"}
    BidWon:
      type: object
      required: [bid, bidder, amount]
      additionalProperties: false
      properties:
        bid: {type: integer, minimum: 1}
        bidder: {$ref: "#/components/schemas/EconomicsName"}
        amount: {$ref: "#/components/schemas/EconomicsAmount"}
    WinningTransaction:
      description: What the settlement pays.
      type: object
      required: [payment, from, to, amount]
      additionalProperties: false
      properties:
        payment: {$ref: "#/components/schemas/EconomicsPaymentName"}
        from: {$ref: "#/components/schemas/EconomicsName"}
        to: {$ref: "#/components/schemas/EconomicsName"}
        amount: {$ref: "#/components/schemas/EconomicsAmount"}
    PaymentAsked:
      type: object
      required: [payment, from, to, amount]
      additionalProperties: false
      properties:
        payment: {$ref: "#/components/schemas/EconomicsPaymentKey"}
        from: {$ref: "#/components/schemas/EconomicsName"}
        to: {$ref: "#/components/schemas/EconomicsName"}
        amount: {$ref: "#/components/schemas/EconomicsAmount"}
    PaymentRead:
      type: object
      required: [payment, from, to, amount, auction, completed_s, revision]
      additionalProperties: false
      properties:
        payment: {$ref: "#/components/schemas/EconomicsPaymentName"}
        from: {$ref: "#/components/schemas/EconomicsName"}
        to: {$ref: "#/components/schemas/EconomicsName"}
        amount: {$ref: "#/components/schemas/EconomicsAmount"}
        auction: {type: [string, "null"], description: The auction that it settles.}
        completed_s: {$ref: "#/components/schemas/EconomicsSeconds"}
        revision: {type: integer, minimum: 1, description: The revision that moved the money.}
    MarketAuction:
      type: object
      required: [title, seller, bids, ends_at_s, price, minimum_bid]
      additionalProperties: false
      properties: &market
        title: {type: string}
        seller: {$ref: "#/components/schemas/EconomicsName"}
        bids: {type: integer, minimum: 0}
        ends_at_s: {$ref: "#/components/schemas/EconomicsSecondsOrNull"}
        price: {type: [integer, "null"], description: The highest bid.}
        minimum_bid: {type: integer, minimum: 1}
    MarketAuctionRead:
      type: object
      required: [title, seller, bids, ends_at_s, price, minimum_bid, revision]
      additionalProperties: false
      properties:
        <<: *market
        revision: {type: integer, description: Revision of this node's view.}
    MarketRead:
      type: object
      required: [active_auctions, open, completed, payments, revision]
      additionalProperties: false
      properties:
        active_auctions:
          type: object
          additionalProperties: {$ref: "#/components/schemas/MarketAuction"}
        open: {type: integer, minimum: 0, description: Total number of open auctions.}
        completed: {type: integer, minimum: 0}
        payments: {type: integer, minimum: 0}
        revision: {type: integer, description: Revision of this node's view.}
    ReportRead:
      type: object
      required: [report, period, completed_auctions, count, volume, mean_amount, made_s, revision]
      additionalProperties: false
      properties:
        report: {type: string, enum: [recent_auctions]}
        period: {type: string, enum: [last_minute, last_hour, last_day]}
        completed_auctions:
          description: The latest 200, newest first; the figures cover all.
          type: array
          items:
            type: object
            required: [auction_id, title, seller, winner, amount, bids, settled_s]
            additionalProperties: false
            properties:
              auction_id: {$ref: "#/components/schemas/EconomicsName"}
              title: {type: string}
              seller: {$ref: "#/components/schemas/EconomicsName"}
              winner: {$ref: "#/components/schemas/EconomicsName"}
              amount: {$ref: "#/components/schemas/EconomicsAmount"}
              bids: {type: integer, minimum: 1}
              settled_s: {$ref: "#/components/schemas/EconomicsSeconds"}
        count: {type: integer, minimum: 0}
        volume: {$ref: "#/components/schemas/EconomicsMoney"}
        mean_amount: {type: [number, "null"]}
        made_s: {$ref: "#/components/schemas/EconomicsSeconds"}
        revision: {type: integer, description: Revision of this node's view.}
    AuctionCreated:
      type: object
      required: &auction_names
        [auction, title, seller, starting_price, reserve_price, increment, created_s, ends_at_s, status, bids, highest,
         closed_s, winner, settled_s, revision]
      additionalProperties: false
      properties: &auction
        auction: {$ref: "#/components/schemas/EconomicsName"}
        title: {type: string}
        seller: {$ref: "#/components/schemas/EconomicsName"}
        starting_price: {$ref: "#/components/schemas/EconomicsAmount"}
        reserve_price: {$ref: "#/components/schemas/EconomicsMoney"}
        increment: {$ref: "#/components/schemas/EconomicsAmount"}
        created_s: {$ref: "#/components/schemas/EconomicsSeconds"}
        ends_at_s: {$ref: "#/components/schemas/EconomicsSecondsOrNull"}
        status: {type: string, enum: [open, closed, settled]}
        bids: {type: integer, minimum: 0, description: Number of accepted bids.}
        highest:
          anyOf:
            - {$ref: "#/components/schemas/BidShown"}
            - {type: "null"}
        closed_s: {$ref: "#/components/schemas/EconomicsSecondsOrNull"}
        winner:
          description: The highest bid of a closed auction, if it met the reserve.
          anyOf:
            - {$ref: "#/components/schemas/BidWon"}
            - {type: "null"}
        settled_s: {$ref: "#/components/schemas/EconomicsSecondsOrNull"}
        revision: {$ref: "#/components/schemas/EconomicsRevision"}
    AuctionRead:
      type: object
      required: *auction_names
      additionalProperties: false
      properties:
        <<: *auction
        highest_bids:
          description: The latest 100, the highest first.
          type: array
          items: {$ref: "#/components/schemas/BidShown"}
    AuctionClosed:
      type: object
      required: *auction_names
      additionalProperties: false
      properties:
        <<: *auction
        winning_transaction:
          anyOf:
            - {$ref: "#/components/schemas/WinningTransaction"}
            - {type: "null"}
