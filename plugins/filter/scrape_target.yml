---
DOCUMENTATION:
  name: scrape_target
  short_description: Prometheus's settings for the path of a system's metrics (internal)
  version_added: 0.3.0
  author: Foundation Testbed contributors (@foundation)
  description: Splits a path with an optional query, as written in a URL, and decodes both parts.
  options:
    _input:
      description: A path, such as C(/v1/metrics?format=prometheus).
      type: str
      required: true
EXAMPLES: |
  - ansible.builtin.debug:
      msg: "{{ '/v1/metrics?format=prometheus' | foundation.testbed.scrape_target }}"
RETURN:
  _value:
    description: C(path) for Prometheus's C(metrics_path), and C(params) with a list of values for each name.
    type: dict
