bugfixes:
  - "``testbed new`` no longer proposes ``runs_containers`` only because a handler could restart Docker."
