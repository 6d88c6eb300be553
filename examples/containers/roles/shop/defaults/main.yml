---
shop_api_restart: always
shop_worker_restart: always
