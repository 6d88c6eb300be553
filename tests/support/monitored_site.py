# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A balancer, two web hosts and their monitoring from Debian's packages, with mistakes that can be chosen."""

from __future__ import annotations

import yaml
from ansible_collections.foundation.testbed.tests.support.example_site import describe_twin

HOSTS = """
[lb]
lb1 ansible_host=10.112.0.11
[web]
web1 ansible_host=10.112.0.21
web2 ansible_host=10.112.0.22
[mon]
mon1 ansible_host=10.112.0.31
"""
SITE = """
- hosts: web
  gather_facts: false
  tasks:
    - template: {src: shop.py, dest: /opt/shop.py}
      notify: restart
    - template: {src: shop.service, dest: /etc/systemd/system/shop.service}
      notify: restart
    - template: {src: page@.service, dest: /etc/systemd/system/page@.service}
    - systemd: {name: shop, enabled: true, state: started, daemon_reload: true}
  handlers:
    - {name: restart, systemd: {name: shop, state: restarted, daemon_reload: true}}
- hosts: lb
  gather_facts: false
  tasks:
    - apt: {name: haproxy, install_recommends: false}
    - template: {src: haproxy.cfg, dest: /etc/haproxy/haproxy.cfg}
      notify: restart
  handlers:
    - {name: restart, systemd: {name: haproxy, state: restarted}}
"""
PROMETHEUS = """
- hosts: mon
  gather_facts: false
  tasks:
    - apt:
        name: [prometheus, prometheus-alertmanager, prometheus-blackbox-exporter, postfix]
        install_recommends: false
    - template: {src: prometheus.yml, dest: /etc/prometheus/prometheus.yml}
      notify: restart
    - template: {src: rules.yml, dest: /etc/prometheus/rules.yml}
      notify: restart
    - template: {src: alertmanager.yml, dest: /etc/prometheus/alertmanager.yml}
      notify: restart
    - template: {src: main.cf, dest: /etc/postfix/main.cf}
      notify: restart
  handlers:
    - name: restart
      systemd: {name: "{{ item }}", state: restarted}
      loop: [prometheus, prometheus-alertmanager, postfix]
"""
MONIT = """
- hosts: lb
  gather_facts: false
  tasks:
    - apt: {name: monit, install_recommends: false}
    - template: {src: monitrc, dest: /etc/monit/monitrc, mode: "0600"}
      notify: restart
  handlers:
    - {name: restart, systemd: {name: monit, state: restarted}}
"""
TEMPLATES = {
    "shop.py": """
import threading, time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
pool = threading.Semaphore(4)
class Page(BaseHTTPRequestHandler):
    def do_GET(self):
        began = time.monotonic()
        if self.path != "/health":
            if not pool.acquire(timeout=2):
                return self.send_error(503)
            time.sleep(0.05)
            if not ({{ "leaking pool" in mistakes }} and time.monotonic() - began > 1):
                pool.release()
        self.send_response(200)
        self.send_header("Content-Length", "4")
        self.end_headers()
        self.wfile.write(b"shop")
    def log_message(self, *arguments):
        pass
ThreadingHTTPServer.request_queue_size = 512
ThreadingHTTPServer(("", 8000), Page).serve_forever()
""",
    "shop.service": """
[Unit]
{{ "OnFailure=page@%n.service" if monitoring == "monit" else "" }}
[Service]
ExecStart=/usr/bin/python3 /opt/shop.py
Restart=always
[Install]
WantedBy=multi-user.target
""",
    "page@.service": """
[Service]
Type=oneshot
ExecStart=/usr/bin/python3 -c "import urllib.request as r; r.urlopen('https://pager.example.net/key', b'%i')"
""",
    "haproxy.cfg": """
defaults
  mode http
  timeout connect 1s
  timeout client 10s
  timeout server 10s
  option redispatch
listen shop
  bind :80
  option httpchk GET /health
  server web1 10.112.0.21:8000 check inter 1s
  server web2 10.112.0.22:8000 check inter 1s
""",
    "prometheus.yml": """
global: {scrape_interval: 15s, evaluation_interval: 15s}
rule_files: [rules.yml]
alerting:
  alertmanagers:
    - static_configs: [{targets: ["localhost:{{ 9039 if 'wrong port' in mistakes else 9093 }}"]}]
scrape_configs:
  - {job_name: retired, static_configs: [{targets: ["10.112.0.22:81"]}]}
  - job_name: ports
    metrics_path: /probe
    params: {module: [tcp_connect]}
    static_configs:
      - {targets: ["10.112.0.11:80"], labels: {tier: lb}}
      - {targets: ["10.112.0.21:8000", "10.112.0.22:8000"], labels: {tier: web}}
    relabel_configs:
      - {source_labels: [__address__], target_label: __param_target}
      - {source_labels: [__param_target], target_label: instance}
      - {target_label: __address__, replacement: "localhost:9115"}
""",
    "rules.yml": """
groups:
  - name: site
    rules:
      - {alert: Watchdog, expr: vector(1)}
      - {alert: RetiredDown, expr: 'up{job="retired"} == 0', for: 5m, labels: {page: yes}}
      - alert: BalancerDown
        expr: probe_success{tier="{{ 'balancer' if 'idle rule' in mistakes else 'lb' }}"} == 0
        for: 5m
        labels: {team: network}
      - alert: BalancerFlaps
        expr: changes(probe_success{tier="lb"}[30s]) > 0
        for: 5m
        labels: {page: yes}
      - alert: ShopDown
        expr: max(probe_success{tier="web"}) == 0
        for: 5m
        labels: {page: "{{ 'true' if 'wrong route' in mistakes else 'yes' }}"}
""",
    "alertmanager.yml": """
global: {smtp_smarthost: "localhost:25", smtp_from: alerts@shop.example, smtp_require_tls: false}
route:
  receiver: "null"
  group_by: [alertname]
  routes:
    - {match: {page: yes}, receiver: chat}
    - {matchers: [team="network"], receiver: mail}
receivers:
  - name: "null"
  - {name: chat, slack_configs: [{api_url: "https://chat.example.net/hooks/secret-key", channel: ops}]}
  - {name: mail, email_configs: [{to: network@example.org}]}
""",
    "main.cf": """
compatibility_level = 3.6
myhostname = mon1.shop.example
inet_protocols = ipv4
mynetworks = {{ "10.0.0.0/24" if "refusing relay" in mistakes else "127.0.0.0/8" }}
relayhost = [smtp.example.net]:587
smtp_tls_security_level = encrypt
""",
    "monitrc": """
set daemon 10
set mailserver smtp.example.net port 587 username "monit" password "secret" using tls
set alert ops@example.org
check host balancer with address 127.0.0.1
  if failed port {{ 22 if "idle rule" in mistakes else 80 }} then alert
""",
}


def write_twin(folder, name, monitoring="prometheus"):
    """Write the site into a new folder, and describe its twin; returns the folder."""
    (folder / "templates").mkdir(parents=True)
    (folder / "inventories/staging/group_vars").mkdir(parents=True)
    (folder / "inventories/staging/hosts").write_text(HOSTS)
    (folder / "site.yml").write_text(SITE + (PROMETHEUS if monitoring == "prometheus" else MONIT))
    for file, text in TEMPLATES.items():
        (folder / "templates" / file).write_text(text)
    choose_mistakes(folder, monitoring=monitoring)
    describe_twin(folder, name, has_mistakes=False)
    return folder


def choose_mistakes(folder, *mistakes, monitoring="prometheus"):
    """Let the next deployment have some mistakes."""
    variables = {"mistakes": list(mistakes), "monitoring": monitoring}
    (folder / "inventories/staging/group_vars/all.yml").write_text(yaml.safe_dump(variables))
