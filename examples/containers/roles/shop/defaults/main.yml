---
shop_api_restart: unless-stopped
shop_worker_restart: unless-stopped
