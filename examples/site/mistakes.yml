---
# Four mistakes that operators make. The playbook deploys without an error, and the site works until something fails.
keepalived_tracks_haproxy: false # the floating address stays with a balancer that does not answer
redis_starts_at_boot: false # Redis runs, but is not enabled
nginx_restart: "no" # Debian's default: a crashed nginx stays down
keepalived_releases_lock: false # a balancer can take over only once
