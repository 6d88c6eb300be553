---
# Two balancers share an address. `mistake` is the id of a row in ../bugs.yml; any other value gives a correct site.
- name: Deploy the balancers
  hosts: lb
  gather_facts: false
  roles: [proxy, floating]
