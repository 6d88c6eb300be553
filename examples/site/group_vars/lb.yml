---
firewall_rules:
  - tcp dport 80 accept
  - ip saddr {{ site_network }} ip protocol vrrp accept
