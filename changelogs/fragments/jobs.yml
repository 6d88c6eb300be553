---
bugfixes:
  - A job fails if a command that it gives to a program such as ``flock`` or ``find -exec`` is not found.
  - Lines of one cron table with the same command count as one schedule when a certificate's renewals are judged.
