# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A play with jobs whose status hides their failure, or whose schedule is wrong, beside correct ones."""

HIDDEN_FAILURES = r"""
- hosts: forum
  become: true
  tasks:
    - apt: {name: [logrotate, anacron], install_recommends: false}
    - copy: {dest: "{{ item.0 }}", content: "{{ item.1 }}\n", mode: "{{ item.2 | default('0644') }}"}
      loop:
        - [/usr/local/bin/prune, "#!/bin/sh\necho 'cannot open the index' >&2\nexit 3", "0755"]
        - [/etc/cron.d/stale, "1 2 * * * root cat /srv/shop.db | gzip > /var/backups/shop.gz"]
        - [/etc/cron.d/sound, "1 2 * * * root cat /etc/passwd | gzip > /var/backups/users.gz"]
        - [/etc/cron.d/absent, "1 2 * * * root mysqldump shop | gzip > /var/backups/shop.gz"]
        - [/etc/cron.d/ampersand, "1 2 * * * root /usr/local/bin/prune &>> /var/log/prune.log"]
        - [/etc/cron.d/waived, "1 2 * * * root /usr/local/bin/prune || true"]
        - [/etc/cron.d/standby, "1 2 * * * root systemctl is-active keepalived && /usr/local/bin/prune"]
        - [/etc/cron.d/as-user, "1 2 * * * www-data sudo -n true 2>&1 | logger"]
        - [/etc/cron.d/daemon, "1 2 * * * root setsid tail -f /dev/null &"]
        - [/etc/cron.d/every-minute, "* 2 * * * root true"]
        - [/etc/cron.d/backward, "1 22-2 * * * root true"]
        - [/etc/cron.d/february, "1 2 30 2 * root true"]
        - [/etc/cron.d/long-name, "1 2 * * tuesday root true\n1 2 * * * root uptime"]
        - [/etc/cron.d/open-step, "0/5 * * * * root true"]
        - [/etc/cron.yearly/archive, "#!/bin/sh\ntrue", "0755"]
        - [/etc/cron.weekly/report, "#!/bin/sh\ntrue", "0755"]
        - [/etc/cron.d/ignored, "1 2 * * * root /usr/sbin/logrotate /etc/outbox.conf"]
        - [/etc/outbox.conf, "/var/log/outbox.log {\n  daily\n}", "0664"]
        - [/etc/cron.d/lost, "1 2 * * * root /usr/sbin/logrotate -f /etc/lost.conf"]
        - [/etc/lost.conf, "/var/log/lost.log {\n  rotate 7\n  compress\n}"]
        - [/etc/cron.d/kept, "1 2 * * * root /usr/sbin/logrotate -f /etc/kept.conf"]
        - [/etc/kept.conf, "/var/log/kept.log {\n  rotate 7\n  compress\n  copytruncate\n}"]
        - - /etc/systemd/system/writer@.service
          - |
            [Service]
            ExecStart=/bin/sh -c 'while sleep 1; do echo line; done'
            StandardOutput=append:/var/log/%i.log
            [Install]
            WantedBy=multi-user.target
        - - /etc/systemd/system/piped.service
          - |
            [Service]
            Type=oneshot
            DynamicUser=yes
            ExecStart=/bin/sh -c 'cat /etc/shadow | gzip > /tmp/users.gz'
        - [/etc/systemd/system/piped.timer, "[Timer]\nOnCalendar=03:00\n[Install]\nWantedBy=timers.target"]
    - lineinfile: {path: /etc/anacrontab, line: "{{ item }}"}
      loop: [1 5 sound uptime, 1 5 broken ls /no/such/report | sort]
    - systemd: {name: "{{ item }}", enabled: true, state: started, daemon_reload: true}
      loop: [writer@lost, writer@kept, piped.timer, anacron.timer]
"""
