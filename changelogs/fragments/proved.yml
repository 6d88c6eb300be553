---
bugfixes:
  - "``testbed up`` gave up on a busy machine while its containers were still booting. They now have 120 s to answer ssh, as at a reset."
  - "On a busy machine, a twin's playbook could fail because ``sudo`` took more than Ansible's 10 s. Logins now get 60 s."
