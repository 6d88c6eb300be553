---
# Three mistakes that operators make. The playbook deploys without an error, and the site works until something fails.
shop_api_restart: "no" # Docker's default: a crashed container stays down
shop_worker_restart: on-failure:2 # after a boot, the worker gives up before its queue has started
docker_not_at_boot: [db1] # Docker runs there, but is not enabled
