---
bugfixes:
  - >-
    A correct lock history no longer fails after an ``:info`` if its process numbers are in quotes.
