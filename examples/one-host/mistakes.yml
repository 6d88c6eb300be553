---
# Three common mistakes. None of them shows on the day of the deployment.
mail_reloads_certificate: false # only nginx is reloaded after a renewal
database_backup_command: backup-forum # /usr/local/bin is not on cron's PATH
database_dump_options: --schema-only # the backup has no data
