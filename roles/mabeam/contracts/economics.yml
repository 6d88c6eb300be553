---
# The contract of Economics: auctions, bids, payments, market data. See docs/reference/contracts.md.
title: Economics
system: mabeam
operations:
  open_account:
    method: PUT
    path: /v1/economics/accounts/{account}
    body: {deposit: 1000}
    outcomes:
      ok:
        status: 201
        answer:
          required: [account, balance, deposit]
          properties: {account: {const: "{account}"}, balance: {const: 1000}, deposit: {const: 1000}}
        side_effects:
          it can be read on another node: {operation: read_account, outcome: ok, node: another, within: 2s}
      invalid:
        status: 400
        problem: urn:foundation:problem:invalid-request
        patches:
          no deposit: {deposit: null}
          a negative deposit: {deposit: -1}
          a part of a unit: {deposit: 0.5}
          an unknown member: {surprise: 1}
        unchanged: [read_account]
      too_large:
        status: 413
        problem: urn:foundation:problem:too-large
        patches:
          a body of 70,000 characters: {deposit: "{large}"}
        unchanged: [read_account]
      already_exists:
        status: 409
        problem: urn:foundation:problem:already-exists
        unchanged: [read_account]
  read_account:
    method: GET
    path: /v1/economics/accounts/{account}
    outcomes:
      ok:
        status: 200
        answer:
          required: [account, balance]
          properties: {account: {const: "{account}"}, balance: {const: 1000}}
      after_it_paid:
        status: 200
        answer: {required: [balance], properties: {balance: {const: 880}}}
      after_it_was_paid:
        status: 200
        answer: {required: [balance], properties: {balance: {const: 1120}}}
      not_found:
        status: 404
        problem: urn:foundation:problem:not-found
  create_auction:
    method: POST
    path: /v1/economics/auctions
    body: {title: contract, seller: "{seller}", starting_price: 100, reserve_price: 110, increment: 10}
    outcomes:
      ok:
        status: 201
        answer:
          required: [auction, title, seller, starting_price, status, bids, highest, winner]
          properties:
            auction: {type: string, minLength: 1}
            title: {const: contract}
            seller: {const: "{seller}"}
            starting_price: {const: 100}
            status: {const: open}
            bids: {const: 0}
            highest: {type: "null"}
            winner: {type: "null"}
        bind: {auction: /auction}
        side_effects:
          it is in the market data of another node:
            operation: read_market
            outcome: ok
            node: another
            answer: {properties: {active_auctions: {required: ["{auction}"]}}}
            within: 5s
          its own market data are on this node: {operation: read_market_of_auction, outcome: ok, within: 5s}
      invalid:
        status: 400
        problem: urn:foundation:problem:invalid-request
        patches:
          no title: {title: null}
          an empty title: {title: ""}
          no seller: {seller: null}
          a negative price: {starting_price: -1}
          a price of zero: {starting_price: 0}
          a price that is a text: {starting_price: "100"}
          a negative reserve: {reserve_price: -1}
          a time that is over: {duration_s: -1}
          an unknown member: {surprise: 1}
        malformed:
          a cut off body: '{"title": "contract"'
          a number that is not valid JSON: '{"title": "contract", "starting_price": Infinity}'
        unchanged: [read_account]
      unknown_seller:
        status: 404
        problem: urn:foundation:problem:not-found
        patches:
          an unknown account: {seller: "nobody.{unique}"}
  read_market:
    method: GET
    path: /v1/economics/market
    query: {limit: 1000}
    outcomes:
      ok:
        status: 200
        answer:
          required: [active_auctions, open, completed, payments]
          properties:
            active_auctions: {type: object}
            open: {type: integer, minimum: 0}
            completed: {type: integer, minimum: 0}
            payments: {type: integer, minimum: 0}
  read_market_of_auction:
    method: GET
    path: /v1/economics/market/{auction}
    outcomes:
      ok:
        status: 200
        answer:
          required: [seller, bids, price, minimum_bid]
          properties:
            seller: {const: "{seller}"}
            bids: {const: 0}
            price: {type: "null"}
            minimum_bid: {const: 100}
      with_a_bid:
        status: 200
        answer:
          required: [bids, price, minimum_bid]
          properties: {bids: {const: 1}, price: {const: 120}, minimum_bid: {const: 130}}
      not_found:
        status: 404
        problem: urn:foundation:problem:not-found
  read_auction:
    method: GET
    path: /v1/economics/auctions/{auction}
    volatile: [/revision]
    outcomes:
      with_a_bid:
        status: 200
        answer:
          required: [auction, status, bids, highest, highest_bids]
          properties:
            auction: {const: "{auction}"}
            status: {const: open}
            bids: {const: 1}
            highest: &bid
              type: object
              required: [bid, bidder, amount]
              properties: {bid: {const: 1}, bidder: {const: "{bidder}"}, amount: {const: 120}}
            highest_bids: {type: array, minItems: 1, maxItems: 1, items: *bid}
      settled:
        status: 200
        answer: {required: [status, settled_s], properties: {status: {const: settled}, settled_s: {type: number}}}
      not_found:
        status: 404
        problem: urn:foundation:problem:not-found
  place_bid:
    method: POST
    path: /v1/economics/auctions/{auction}/bids
    body: {bidder: "{bidder}", amount: 120}
    outcomes:
      ok:
        status: 201
        answer:
          required: [auction, bid, bidder, amount]
          properties:
            auction: {const: "{auction}"}
            bid: {const: 1}
            bidder: {const: "{bidder}"}
            amount: {const: 120}
        side_effects:
          it is recorded: {operation: read_auction, outcome: with_a_bid, node: another, within: 3s}
          the market data show it:
            {operation: read_market_of_auction, outcome: with_a_bid, node: another, within: 5s}
      invalid:
        status: 400
        problem: urn:foundation:problem:invalid-request
        patches:
          no bidder: {bidder: null}
          no amount: {amount: null}
          a negative amount: {amount: -120}
          an amount of zero: {amount: 0}
          an amount that is a text: {amount: "120"}
          an amount that is too large: {amount: 1000000000000000000000}
          an unknown member: {surprise: 1}
        malformed:
          a cut off body: '{"bidder": '
        unchanged: [read_auction]
      too_low:
        status: 409
        problem: urn:foundation:problem:bid-too-low
        patches:
          the current price: {amount: 120}
          less than the increment: {amount: 129}
        unchanged: [read_auction]
      own_auction:
        status: 409
        problem: urn:foundation:problem:own-auction
        patches:
          the seller bids: {bidder: "{seller}", amount: 500}
        unchanged: [read_auction]
      unknown_bidder:
        status: 404
        problem: urn:foundation:problem:not-found
        patches:
          an unknown account: {bidder: "nobody.{unique}", amount: 500}
        unchanged: [read_auction]
      auction_closed:
        status: 409
        problem: urn:foundation:problem:auction-closed
        patches:
          a higher bid: {amount: 500}
        unchanged: [read_auction]
      not_found:
        status: 404
        problem: urn:foundation:problem:not-found
  place_bid_async:
    method: POST
    path: /v1/economics/auctions/{auction}/async-bids
    body: {bidder: "{bidder}", amount: 120}
    outcomes:
      ok:
        status: 202
        answer:
          required: [auction, bidder, amount]
          properties: {auction: {const: "{auction}"}, bidder: {const: "{bidder}"}, amount: {const: 120}}
        side_effects:
          it is recorded: {operation: read_auction, outcome: with_a_bid, node: another, within: 3s}
      invalid:
        status: 400
        problem: urn:foundation:problem:invalid-request
        patches:
          no bidder: {bidder: null}
          a negative amount: {amount: -120}
        unchanged: [read_auction]
      too_low:
        status: 409
        problem: urn:foundation:problem:bid-too-low
        patches:
          less than the starting price: {amount: 99}
        unchanged: [read_auction]
  close_auction:
    method: POST
    path: /v1/economics/auctions/{auction}/close
    outcomes:
      ok:
        status: 200
        answer:
          required: [auction, status, winner, winning_transaction]
          properties:
            auction: {const: "{auction}"}
            status: {const: closed}
            winner: *bid
            winning_transaction:
              type: object
              required: [from, to, amount]
              properties: {from: {const: "{bidder}"}, to: {const: "{seller}"}, amount: {const: 120}}
        side_effects:
          it is no longer in the market data of another node:
            {operation: read_market_of_auction, outcome: not_found, node: another, within: 5s}
      not_found:
        status: 404
        problem: urn:foundation:problem:not-found
  settle_auction:
    method: POST
    path: /v1/economics/auctions/{auction}/settlement
    outcomes:
      ok:
        status: 201
        answer: &payment
          required: [payment, from, to, amount, auction]
          properties:
            payment: {type: string}
            from: {const: "{bidder}"}
            to: {const: "{seller}"}
            amount: {const: 120}
            auction: {const: "{auction}"}
        side_effects:
          it is settled: {operation: read_auction, outcome: settled, node: another, within: 3s}
          the winner has paid:
            operation: read_account
            outcome: after_it_paid
            node: another
            inputs: {account: "{bidder}"}
            within: 3s
          the seller was paid:
            operation: read_account
            outcome: after_it_was_paid
            node: another
            inputs: {account: "{seller}"}
            within: 3s
      paid_before:
        status: 200
        answer: *payment
        unchanged: [read_account]
      auction_open:
        status: 409
        problem: urn:foundation:problem:auction-open
        unchanged: [read_auction]
      not_found:
        status: 404
        problem: urn:foundation:problem:not-found
  make_payment:
    method: POST
    path: /v1/economics/payments
    body: {payment: "{unique}", from: "{account}", to: "{seller}", amount: 1}
    outcomes:
      invalid:
        status: 400
        problem: urn:foundation:problem:invalid-request
        patches:
          a negative amount: {amount: -1}
          an amount of zero: {amount: 0}
          no payer: {from: null}
          an unknown member: {surprise: 1}
        unchanged: [read_account]
      insufficient_funds:
        status: 409
        problem: urn:foundation:problem:insufficient-funds
        patches:
          more than there is: {amount: 1001}
        unchanged: [read_account]
      unknown_account:
        status: 404
        problem: urn:foundation:problem:not-found
        patches:
          an unknown account: {to: "nobody.{unique}"}
        unchanged: [read_account]
cases:
  - name: an auction from its creation to its payment
    variables: {seller: "seller.{unique}", bidder: "bidder.{unique}", account: "bidder.{unique}"}
    steps:
      - {operation: read_account, outcome: not_found}
      - {operation: open_account, outcome: invalid}
      - {operation: open_account, outcome: too_large}
      - {operation: open_account, outcome: ok, inputs: {account: "{seller}"}}
      - {operation: open_account, outcome: ok, node: another}
      - {operation: open_account, outcome: already_exists}
      - {operation: create_auction, outcome: invalid}
      - {operation: create_auction, outcome: unknown_seller}
      - {operation: create_auction, outcome: ok}
      - {operation: place_bid, outcome: invalid}
      - {operation: place_bid, outcome: unknown_bidder}
      - {operation: place_bid, outcome: own_auction}
      - {operation: settle_auction, outcome: auction_open}
      - {operation: place_bid, outcome: ok, node: another}
      - {operation: place_bid, outcome: too_low}
      - {operation: make_payment, outcome: invalid}
      - {operation: make_payment, outcome: insufficient_funds}
      - {operation: make_payment, outcome: unknown_account}
      - {operation: close_auction, outcome: ok}
      - {operation: place_bid, outcome: auction_closed, node: another}
      - {operation: settle_auction, outcome: ok, node: another}
      - {operation: settle_auction, outcome: paid_before}
  - name: an asynchronous bid
    variables: {seller: "seller.{unique}", bidder: "bidder.{unique}", account: "bidder.{unique}"}
    steps:
      - {operation: open_account, outcome: ok, inputs: {account: "{seller}"}}
      - {operation: open_account, outcome: ok}
      - {operation: create_auction, outcome: ok}
      - {operation: place_bid_async, outcome: invalid}
      - {operation: place_bid_async, outcome: too_low}
      - {operation: place_bid_async, outcome: ok, node: another}
  - name: an unknown auction
    variables: {seller: "seller.{unique}", bidder: "bidder.{unique}", account: "bidder.{unique}"}
    steps:
      - {operation: open_account, outcome: ok}
      - {operation: read_auction, outcome: not_found, inputs: {auction: "none.{unique}"}}
      - {operation: place_bid, outcome: not_found, inputs: {auction: "none.{unique}"}}
      - {operation: close_auction, outcome: not_found, inputs: {auction: "none.{unique}"}}
      - {operation: settle_auction, outcome: not_found, inputs: {auction: "none.{unique}"}}
