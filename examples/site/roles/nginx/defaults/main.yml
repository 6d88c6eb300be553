---
nginx_restart: always
