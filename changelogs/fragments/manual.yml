---
minor_changes:
  - The manual has step-by-step guides, a glossary, and a page that says what to do about each reason for the verdict ``unknown``.
  - The systems foundation, mabeam and minikv are described in the READMEs of their roles.
