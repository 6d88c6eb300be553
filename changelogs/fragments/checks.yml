---
minor_changes:
  - A named check shows the number and the texts of its errors with the verdict. An ``always`` command or endpoint that reports an error which no fault explains makes the run ``unknown``.
  - Assertions are read from ``$ANTITHESIS_OUTPUT_DIR/sdk.jsonl``, from images that have ``/usr/lib/libvoidstar.so``, and from the C++ SDK under a service's ``user``. The run is ``unknown`` if they would be lost.
bugfixes:
  - An SQL check whose query never ran no longer holds. The rows of all its statements count, and the clients use UTF-8.
  - A count of 0, ``false`` or an object of empty lists no longer satisfies ``sometimes``.
  - A backlog inside a JSON object, or in JSON that a command prints, counts as shrinking.
  - A command load must work at the end, even if it succeeded once after the last fault.
