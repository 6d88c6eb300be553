---
bugfixes:
  - Figures of 10,000 and more are printed without an exponent, and rates have the unit ``ops/s``.
