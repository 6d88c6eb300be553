# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A small site with one server of each kind of store, all with TLS and a password from a vault.

Its shop is a named site of nginx, beside Debian's default page. HAProxy prefers `app1` to `app2`.
Each database has a read-only replica on the next port. The servers close idle connections after a second.
"""

from __future__ import annotations

import subprocess

import yaml

SITE = "10.105.30."
FRONT = f"{SITE}11"
STORE = f"{SITE}12"
PASSWORD = "s3cr3t/p@ss-w0rd"
APP = """
import http.server, os, sys

class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_GET(self):
        if self.path == "/orders":
            self.answer(open("/run/orders").read())
        else:
            self.answer("Sorry" if os.path.exists("/run/sorry") else "Welcome to the shop. " * 20)

    def do_POST(self):
        with open("/run/orders", "a") as orders:
            orders.write(self.rfile.read(int(self.headers["Content-Length"])).decode() + "\\n")
        self.answer("Thanks")

    def answer(self, text):
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_arguments):
        pass

open("/run/orders", "a").close()
http.server.ThreadingHTTPServer(("", int(sys.argv[1])), Handler).serve_forever()
"""
HAPROXY = f"""
global
    user haproxy
defaults
    timeout connect 500ms
    timeout client 1m
    timeout server 1m
    timeout check 500ms
listen shop
    bind :8080
    option httpchk GET /
    default-server check inter 500ms fall 2 rise 2 on-marked-down shutdown-sessions
    server app1 {STORE}:8001
    server app2 {STORE}:8002 backup
listen database
    bind :3306
    timeout server 10m
    server mariadb {STORE}:3306
"""
REPLICAS = """
set -e
unit() {
  printf '%s\\n' '[Service]' "User=$2" "ExecStart=$3" '[Install]' WantedBy=multi-user.target \\
    > /etc/systemd/system/$1.service
  systemctl enable --now $1
}
install -d -m 700 -o postgres /srv/standby
runuser -u postgres -- pg_basebackup -D /srv/standby -R -c fast
printf '%s\\n' port=5433 "listen_addresses='*'" > /srv/standby/postgresql.conf
echo 'host all all all scram-sha-256' > /srv/standby/pg_hba.conf
chown -R postgres /srv/standby
unit standby postgres "$(echo /usr/lib/postgresql/*/bin/postgres) -D /srv/standby"

mariadb-install-db --no-defaults --user=mysql --datadir=/srv/replica --skip-test-db
unit replica mysql "/usr/sbin/mariadbd --no-defaults --datadir=/srv/replica --socket=/srv/replica/socket \\
  --port=3307 --read-only --skip-name-resolve"
timeout 60 sh -c 'until mariadb-admin -S /srv/replica/socket ping; do sleep 0.2; done'
users="GRANT ALL ON app.* TO plain IDENTIFIED BY '$SECRET'; GRANT ALL ON *.* TO admin IDENTIFIED BY '$SECRET'"
mariadb -e "$users"
mariadb -S /srv/replica/socket -e "CREATE DATABASE app; $users"

install -d -o redis /srv/redis
printf '%s\\n' 'port 6381' 'dir /srv/redis' 'replicaof 127.0.0.1 6379' "masterauth $SECRET" \\
  "requirepass $SECRET" > /srv/redis/replica.conf
printf '%s\\n' 'port 26379' 'requirepass only-for-sentinel' "sentinel monitor main $ADDRESS 6379 2" \\
  "sentinel auth-pass main $SECRET" > /srv/redis/sentinel.conf
chown -R redis /srv/redis
unit redis-replica redis "/usr/bin/redis-server /srv/redis/replica.conf"
unit sentinel redis "/usr/bin/redis-server /srv/redis/sentinel.conf --sentinel"
"""
PLAYBOOK = """
- hosts: store
  gather_facts: false
  tasks:
    - apt:
        name: [ssl-cert, postgresql, mariadb-server, redis-server, rabbitmq-server, python3-pika]
        update_cache: true
        install_recommends: false
    - copy: {src: app.py, dest: /opt/app.py}
    - shell: |
        set -e
        install -m 644 /etc/ssl/certs/ssl-cert-snakeoil.pem /etc/server.pem
        install -m 644 /etc/ssl/private/ssl-cert-snakeoil.key /etc/server.key
        cd /etc/postgresql/*/main
        printf '%s\\n' "listen_addresses = '*'" 'idle_session_timeout = 1s' >> postgresql.conf
        echo 'hostssl all all all scram-sha-256' >> pg_hba.conf
        printf '%s\\n' '[mysqld]' bind-address=0.0.0.0 max_connections=500 wait_timeout=1 \\
          ssl_cert=/etc/server.pem ssl_key=/etc/server.key > /etc/mysql/mariadb.conf.d/90-site.cnf
        printf '%s\\n' 'bind 0.0.0.0' "requirepass $SECRET" 'tls-port 6380' 'tls-auth-clients no' \\
          'timeout 1' "user limited on >$SECRET ~* +@read +@write" \\
          'tls-cert-file /etc/server.pem' 'tls-key-file /etc/server.key' >> /etc/redis/redis.conf
        printf '%s\\n' 'listeners.ssl.default = 5671' 'ssl_options.certfile = /etc/server.pem' \\
          'ssl_options.keyfile = /etc/server.key' > /etc/rabbitmq/rabbitmq.conf
        for number in 1 2; do
          printf '%s\\n' '[Service]' "ExecStart=python3 /opt/app.py 800$number" Restart=always \\
            '[Install]' WantedBy=multi-user.target > /etc/systemd/system/app$number.service
        done
        systemctl enable --now app1 app2
        systemctl restart postgresql mariadb redis-server rabbitmq-server
        runuser -u postgres -- psql -c "CREATE USER app PASSWORD '$SECRET'" -c 'CREATE DATABASE app OWNER app'
        mariadb -e "CREATE DATABASE app; GRANT ALL ON app.* TO app IDENTIFIED BY '$SECRET' REQUIRE SSL"
        rabbitmqctl add_user app "$SECRET"
        rabbitmqctl set_permissions app '.*' '.*' '.*'
      args: {creates: /etc/server.pem}
      environment: {SECRET: "{{ store_password }}"}
    - script: {cmd: replicas.sh, executable: bash, creates: /srv/redis/sentinel.conf}
      environment: {SECRET: "{{ store_password }}", ADDRESS: "{{ ansible_host }}"}
- hosts: front
  gather_facts: false
  tasks:
    - apt: {name: [haproxy, nginx], update_cache: true, install_recommends: false}
    - copy: {src: haproxy.cfg, dest: /etc/haproxy/haproxy.cfg}
    - copy:
        dest: /etc/nginx/conf.d/shop.conf
        content: |
          server { listen 80; server_name shop.example.com; keepalive_timeout 1;
            location / { proxy_pass http://127.0.0.1:8080; } }
    - command: systemctl restart haproxy nginx
"""


def write_site(folder):
    """Write the repository into a folder; returns the folder."""
    files = {
        "hosts": f"[front]\nfront1 ansible_host={FRONT}\n[store]\nstore1 ansible_host={STORE}\n",
        "ansible.cfg": "[defaults]\nvault_password_file = vault.txt\n",
        "vault.txt": "only for this test\n",
        "group_vars/store/main.yml": yaml.safe_dump({"store_password": "{{ vault_store_password }}"}),
        "group_vars/store/vault.yml": yaml.safe_dump({"vault_store_password": PASSWORD}),
        "site.yml": PLAYBOOK,
        "app.py": APP,
        "haproxy.cfg": HAPROXY,
        "replicas.sh": REPLICAS,
    }
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    encrypt = ["ansible-vault", "encrypt", "group_vars/store/vault.yml"]
    subprocess.run(encrypt, cwd=folder, stdin=subprocess.DEVNULL, capture_output=True, check=True)
    return folder
