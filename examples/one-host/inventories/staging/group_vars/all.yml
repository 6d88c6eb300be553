---
site_name: forum.example.com
site_database_password: change-me
