# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin of `examples/one-host`, as its guide makes it, or with many further jobs and certificates."""

from __future__ import annotations

import shutil

import yaml
from ansible_collections.foundation.testbed.tests.support.example_site import ROOT, describe_twin

PAGE = {"url": "https://10.105.0.11/", "headers": {"Host": "forum.example.com"}, "rate": 10}
POSTS = "postgresql://forum:{{ site_database_password }}@10.105.0.11/forum"
MAIL = {"url": "tls://10.105.0.11:993", "contains": "* OK"}
RESTORING = {"backup": "backup.yml", "restore": "restore.yml", "kept_folder": "/var/backups/forum"}

FURTHER_JOBS = r"""
- hosts: forum
  become: true
  tasks:
    - copy: {dest: "{{ item.0 }}", content: "{{ item.1 }}", mode: "{{ item.2 | default('0644') }}"}
      loop:
        - [/etc/cron.d/good, "PATH=/usr/sbin:/usr/bin\n1 2 * * mon-fri www-data date +\\%F && nginx -v\n"]
        - [/etc/cron.d/percent, "1 2 * * * root echo > /tmp/dump-$(date +%F)\n"]
        - [/etc/cron.d/with.dot, "1 2 * * * root true\n"]
        - [/etc/cron.d/no-newline, "1 2 * * * root true"]
        - [/etc/cron.d/bad-minute, "61 2 * * * root true\n"]
        - [/etc/cron.d/piped, "1 2 * * * root nginx -T | gzip > /tmp/nginx.gz\n"]
        - [/etc/cron.d/a-needs-b, "1 2 * * * root cat /tmp/made-by-b\n2 2 * * * root touch /tmp/made-by-b\n"]
        - [/etc/cron.d/sleepy, "1 2 * * * root sleep 3000 && perl -e 'sleep 3000' && uptime\n"]
        - [/etc/cron.d/upload, "1 2 * * * root curl -sS https://backups.example.net/\n"]
        - [/etc/cron.d/guarded, "1 2 * * * root [ $(date +\\%Y) = 1999 ] && uptime\n"]
        - [/etc/cron.d/logrotate, "1 2 * * * root [ -d /run/systemd/system ] && ls /no/such/log\n"]
        - [/etc/cron.d/slow, "1 2 * * * root sleep 9; ls /no/such/file\n"]
        - [/etc/systemd/system/chatty.service, "[Service]\nExecStart={{ agent }}\n"]
        - [/etc/cron.daily/fine, "#!/bin/sh\ntrue\n", "0755"]
        - [/etc/cron.daily/broken, "#!/bin/sh\necho cannot clean up; exit 3\n", "0755"]
        - [/etc/cron.daily/cleanup.sh, "#!/bin/sh\ntrue\n", "0755"]
        - [/etc/logrotate.d/twice, "/var/log/nginx/access.log {\n  daily\n}\n"]
    - copy:
        dest: /etc/systemd/system/{{ item.key }}.service
        content: "[Service]\nType=oneshot\n{{ item.value }}\n"
      loop: &timers "{{ timers | dict2items }}"
    - copy:
        dest: /etc/systemd/system/{{ item.key }}.timer
        content: "[Timer]\nOnCalendar=*-*-* 03:00\n[Install]\nWantedBy=timers.target\n"
      loop: *timers
    - systemd: {name: "{{ item }}.timer", enabled: true, state: started, daemon_reload: true}
      loop: [fine, failing, once, cold-backup, skipped, needy]
    - systemd: {name: chatty, state: started}
    - systemd: {name: standby.timer, enabled: false}
  vars:
    agent: /bin/sh -c 'while sleep 8; do curl -s http://metrics.example.net/; done'
    timers:
      skipped: "ExecCondition=/bin/false\nExecStart=/bin/true"
      needy: "ExecStart=/bin/true\n[Unit]\nRequires=failing.service\nAfter=failing.service"
      fine: ExecStart=/bin/true
      failing: ExecStart=/bin/ls /no/such/folder
      forgotten: ExecStart=/bin/true
      standby: ExecStart=/bin/false
      once: "ExecStart=/bin/true\nRemainAfterExit=yes"
      cold-backup: >-
        ExecStart=/bin/sh -c 'systemctl stop postgresql@15-main; sleep 15; systemctl start postgresql@15-main'
"""

FURTHER_CERTIFICATES = r"""
- hosts: forum
  become: true
  vars:
    live: /etc/letsencrypt/live
    webroot: --webroot --webroot-path /var/www/html
    rebuild: cat $RENEWED_LINEAGE/fullchain.pem $RENEWED_LINEAGE/privkey.pem > /etc/haproxy/rebuilt.pem
    reload: --deploy-hook 'systemctl reload nginx'
    orders:
      no-hook: "{{ webroot }}"
      taken-port: --standalone {{ reload }}
      moved-root: --webroot --webroot-path /var/www {{ reload }}
      as-user: "{{ webroot }} {{ reload }}"
      combined: "{{ webroot }} --deploy-hook 'systemctl reload haproxy'"
      rebuilt: "{{ webroot }} --deploy-hook '{{ rebuild }}; systemctl reload haproxy'"
      wild: "{{ reload }} --manual --manual-auth-hook true --domain '*.wild.example.net'"
  tasks:
    - apt: {name: haproxy, install_recommends: false}
    - shell: >-
        certbot certonly --non-interactive --cert-name {{ item.key }} --domain {{ item.key }}.example.net
        {{ item.value }} --disable-hook-validation
      args: {creates: /etc/own}
      loop: "{{ orders | dict2items }}"
    - shell: |
        mkdir -p /etc/own/renewal
        mv /etc/letsencrypt/renewal/as-user.conf /etc/own/renewal
        cd {{ live }}
        for name in combined rebuilt; do
          cat $name/fullchain.pem $name/privkey.pem > /etc/haproxy/$name.pem
        done
      args: {creates: /etc/own}
    - cron: {name: renew as a user, user: deploy, hour: "3", job: certbot renew --config-dir /etc/own}
    - copy:
        dest: /etc/nginx/conf.d/{{ item }}.conf
        content: |
          server {
            listen 443 ssl;
            server_name {{ item }}.example.net;
            ssl_certificate {{ live }}/{{ item }}/fullchain.pem;
            ssl_certificate_key {{ live }}/{{ item }}/privkey.pem;
          }
      loop: [no-hook, taken-port, moved-root, as-user, wild]
    - blockinfile:
        path: /etc/haproxy/haproxy.cfg
        block: |
          frontend combined
            bind :8443 ssl crt /etc/haproxy/combined.pem
          frontend rebuilt
            bind :9443 ssl crt /etc/haproxy/rebuilt.pem
    - shell: systemctl reload nginx haproxy
"""


def write_twin(folder, name, subnet, has_mistakes=False, further_plays=""):
    """Copy the example into a new folder, and describe its twin; returns the folder."""
    shutil.copytree(ROOT / "examples/one-host", folder)
    with (folder / "site.yml").open("a") as playbook:
        playbook.write(further_plays)
    describe_twin(folder, name, has_mistakes)
    file = folder / "inventories" / name / "cluster.yml"
    file.write_text(yaml.safe_dump(yaml.safe_load(file.read_text()) | {"testbed_id": name, "subnet": subnet}))
    return folder


def change_system(folder, name, **keys):
    """Set some keys of a twin's `system.yml`, and remove those that are None."""
    file = folder / "roles" / name / "system.yml"
    system = yaml.safe_load(file.read_text()) | keys
    file.write_text(yaml.safe_dump({key: value for key, value in system.items() if value is not None}))
