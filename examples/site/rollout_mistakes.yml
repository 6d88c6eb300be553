---
# Two mistakes that show only while a playbook runs.
upgrade_drains: false # the balancers keep sending visitors to the server that is being upgraded
haproxy_stamps_config: true # the time in a comment changes the file, so every run restarts both balancers
