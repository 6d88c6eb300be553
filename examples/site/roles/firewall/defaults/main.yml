---
firewall_rules: []
