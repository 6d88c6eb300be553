---
bugfixes:
  - An agent that is killed while it writes its undo journal no longer leaves a temporary file on the node.
