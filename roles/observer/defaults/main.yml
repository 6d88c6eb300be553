---
observer_remote_write: []
