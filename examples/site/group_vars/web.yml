---
firewall_rules:
  - ip saddr {{ site_network }} tcp dport 80 accept
