---
bugfixes:
  - pipeline - it no longer passes after a timeout that a command answers with status 0, after Ctrl-C in an optional stage, or with a cluster left over.
  - pipeline - it no longer removes a cluster that another pipeline is creating, or one that was created by hand after a killed pipeline.
