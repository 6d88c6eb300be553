---
firewall_rules:
  - ip saddr {{ site_network }} tcp dport 6379 accept
