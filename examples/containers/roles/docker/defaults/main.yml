---
docker_not_at_boot: []
