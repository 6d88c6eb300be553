---
mail_reloads_certificate: true
