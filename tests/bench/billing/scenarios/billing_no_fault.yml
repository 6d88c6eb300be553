---
name: Billing without a fault
system: billing
duration: 8s
