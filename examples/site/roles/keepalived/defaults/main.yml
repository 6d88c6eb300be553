---
keepalived_tracks_haproxy: true
keepalived_releases_lock: true
