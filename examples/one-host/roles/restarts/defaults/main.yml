---
# Debian's units leave all three down after a crash. With one host, nothing else can take over.
restarts_units: [nginx, dovecot, postgresql@15-main]
