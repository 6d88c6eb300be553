---
haproxy_stamps_config: false
