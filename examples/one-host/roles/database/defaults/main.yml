---
database_backup_command: /usr/local/bin/backup-forum
database_dump_options: ""
