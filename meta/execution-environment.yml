---
version: 1
dependencies:
  python: requirements/run.txt
  system: meta/bindep.txt
