---
bugfixes:
  - >-
    ``testbed check`` ignores colour codes in logs, accepts lines such as ``2 :ok-count 2``, and no longer
    passes a log in which it skipped a damaged answer.
