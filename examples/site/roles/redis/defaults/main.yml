---
redis_starts_at_boot: true
