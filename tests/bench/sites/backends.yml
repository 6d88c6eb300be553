---
# Two servers, each with its own database, behind one gateway. `mistake` is as in balancers.yml.
- name: Deploy the gateway
  hosts: gateway
  gather_facts: false
  roles: [names, proxy]

- name: Deploy the servers
  hosts: app
  gather_facts: false
  roles: [catalogue]
