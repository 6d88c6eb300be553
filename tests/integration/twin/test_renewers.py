# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Real clients of ACME, on hosts and in containers: each mistake is found, and its control passes."""

from __future__ import annotations

import pytest
import yaml
from own_project import call, cluster
from rehearsing import by_name, rehearse

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(1800)]
FLOATING = "10.108.0.10"
PAIR = "[web]\nweb1 ansible_host=10.108.0.11\nweb2 ansible_host=10.108.0.12\n"
COMMON = """
- hosts: all
  gather_facts: false
  vars:
    certbot: certbot certonly -n --agree-tos --register-unsafely-without-email --webroot -w /var/www/html
    reload: "'systemctl reload nginx'"
    lego: lego --path /etc/lego -a -m me@example.org --http --http.webroot /var/www/html
    server: >-
      server { listen 443 ssl; server_name {{ item.key }}.example.org;
      ssl_certificate {{ item.value[0] }}; ssl_certificate_key {{ item.value[1] }}; }
    live: /etc/letsencrypt/live
    legos: /etc/lego/certificates
  tasks:
    - apt: {name: [nginx, certbot], install_recommends: false}
"""
ON_HOSTS = r"""
    - command: visudo -c
    - command: "{{ certbot }} -d pair.example.org --deploy-hook {{ reload }}"
    - copy: {dest: /etc/nginx/conf.d/pair.conf, content: "{{ server }}"}
      with_dict:
        pair: ["{{ live }}/pair.example.org/fullchain.pem", "{{ live }}/pair.example.org/privkey.pem"]
    - when: inventory_hostname == 'web1'
      block:
        - apt: {name: [lego, postfix], install_recommends: false}
        - shell: |
            set -e
            {{ lego }} -d weekly.example.org run
            {{ certbot }} -d mail.example.org
            postconf -e smtpd_tls_cert_file={{ live }}/mail.example.org/fullchain.pem
            postconf -e smtpd_tls_key_file={{ live }}/mail.example.org/privkey.pem
            systemctl restart postfix
          args: {creates: "{{ live }}/mail.example.org"}
        - command: "{{ lego }} -d late.example.org run"
          args: {creates: "{{ legos }}/late.example.org.crt"}
        - copy: {dest: "/etc/nginx/conf.d/{{ item.key }}.conf", content: "{{ server }}"}
          with_dict:
            weekly: ["{{ legos }}/weekly.example.org.crt", "{{ legos }}/weekly.example.org.key"]
            late: ["{{ legos }}/late.example.org.crt", "{{ legos }}/late.example.org.key"]
        - cron:
            name: weekly
            special_time: weekly
            job: "{{ lego }} -d weekly.example.org renew --renew-hook {{ reload }}"
        - copy: {dest: "/etc/systemd/system/{{ item.key }}", content: "{{ item.value }}"}
          with_dict:
            late.service: |
              [Service]
              Type=oneshot
              ExecStart={{ lego }} -d late.example.org renew --renew-hook {{ reload }}
            late.timer: "[Timer]\nOnCalendar=*-1/2-1\n[Install]\nWantedBy=timers.target\n"
            floating.service: |
              [Unit]
              After=foundation-testbed-site.service
              [Service]
              Type=oneshot
              RemainAfterExit=yes
              ExecStart=ip address add 10.108.0.10/24 dev eth0
              [Install]
              WantedBy=multi-user.target
        - systemd: {name: "{{ item }}", enabled: true, state: started, daemon_reload: true}
          loop: [late.timer, floating.service]
    - systemd: {name: nginx, state: reloaded}
"""
OF_HOSTS = {
    "pair.example.org": ("failed", f"{FLOATING}: http://pair.example.org"),
    "weekly.example.org": ("passed", FLOATING),
    "late.example.org": ("failed", "62 days"),
    "mail.example.org": ("passed", "25"),
}
# Debian 13 has acme.sh 3.1.1, clients that know profiles, and a Docker that can keep layers in containerd.
ON_DEBIAN_13 = r"""
    - file: {path: /etc/docker, state: directory}
    - copy: {dest: /etc/docker/daemon.json, content: {features: {containerd-snapshotter: true}}}
    - apt: {name: [acme.sh, dehydrated, docker.io, docker-cli], install_recommends: false}
    - name: Put a certificate into an image and nowhere else
      shell: |
        set -e
        docker info | grep io.containerd.snapshotter
        dehydrated --cron --accept-terms --acme-profile tlsserver --out /baked -d baked.example.org
        tar -C / -c bin lib lib64 baked | docker import - baked
        rm -r /baked
        docker run -d --name baked --stop-timeout 1 --restart always -v /usr:/usr:ro baked sleep infinity
      args: {creates: /etc/ssl/script.pem}
    - shell: |
        set -e
        acme.sh --issue --server letsencrypt -w /var/www/html -d script.example.org
        acme.sh --install-cert -d script.example.org --reloadcmd {{ reload }} \
          --fullchain-file /etc/ssl/script.pem --key-file /etc/ssl/script.key
        {{ certbot }} -d seldom.example.org
        {{ certbot }} --preferred-profile shortlived -d short.example.org
      args: {creates: /etc/ssl/script.pem}
    - copy: {dest: "/etc/nginx/conf.d/{{ item.key }}.conf", content: "{{ server }}"}
      with_dict:
        script: [/etc/ssl/script.pem, /etc/ssl/script.key]
        short: ["{{ live }}/short.example.org/fullchain.pem", "{{ live }}/short.example.org/privkey.pem"]
        seldom: ["{{ live }}/seldom.example.org/fullchain.pem", "{{ live }}/seldom.example.org/privkey.pem"]
    - cron: {name: seldom, special_time: daily, job: certbot renew --cert-name seldom.example.org}
    - cron: {name: reload, special_time: yearly, job: systemctl reload nginx}
    - cron: {name: script, special_time: daily, job: acme.sh --cron}
    - cron: {name: short, special_time: weekly, job: certbot renew --preferred-profile shortlived}
    - systemd: {name: certbot.timer, enabled: false, state: stopped}
    - systemd: {name: nginx, state: reloaded}
"""
OF_DEBIAN_13 = {
    "script.example.org": ("passed", "443"),
    "short.example.org": ("failed", "6 days"),
    "seldom.example.org": ("failed", "366 days"),
}
BOX = "[box]\nbox1 ansible_host=10.109.0.11\n"
# The containers run the host's own certbot and nginx, so that no image is downloaded.
IN_CONTAINERS = r"""
- hosts: box
  gather_facts: false
  vars:
    mounts: -v /usr:/usr:ro -v /var/www/html:/var/www/html
    run: docker run -d --stop-timeout 1 --restart always {{ mounts }}
    loop_of:
      looping: "while :; do certbot renew; sleep 12h & wait $!; done"
      strict: "set -e; while :; do certbot renew; sleep 12h; done"
      unloaded: "while :; do certbot renew; sleep 12h; done"
      idle: "sleep infinity"
    reloading: "while :; do sleep 6h & wait $!; nginx -s reload -c /srv/nginx.conf; done &"
    ports: {looping: 8441, strict: 8442, unloaded: 8443, idle: 8444}
  tasks:
    - apt: {name: [nginx, certbot, docker.io], install_recommends: false}
    - systemd: {name: certbot.timer, enabled: false, state: stopped}
    - shell: |
        tar -C / -c --no-recursion bin lib lib64 sbin tmp run var/log/nginx var/lib/nginx --recursion etc |
          docker import - shell
      args: {creates: /srv/looping}
    - shell: |
        set -e
        mkdir /srv/{{ item }}
        docker run --rm {{ mounts }} -v /srv/{{ item }}:/etc/letsencrypt shell \
          certbot certonly -n --agree-tos --register-unsafely-without-email --webroot -w /var/www/html \
          -d {{ item }}.example.org
        cat > /srv/{{ item }}.conf <<END
        events {}
        http { server {
          listen 443 ssl;
          ssl_certificate /etc/letsencrypt/live/{{ item }}.example.org/fullchain.pem;
          ssl_certificate_key /etc/letsencrypt/live/{{ item }}.example.org/privkey.pem;
        } }
        END
        {{ run }} --name {{ item }}-server -p {{ ports[item] }}:443 -v /srv/{{ item }}:/etc/letsencrypt:ro \
          -v /srv/{{ item }}.conf:/srv/nginx.conf shell \
          sh -c '{{ "" if item == "unloaded" else reloading }} nginx -c /srv/nginx.conf -g "daemon off;"'
        {{ run }} --name {{ item }}-renewer -v /srv/{{ item }}:/etc/letsencrypt shell \
          sh -c '{{ loop_of[item] }}'
      args: {creates: "/srv/{{ item }}"}
      loop: "{{ ports | list }}"
"""
OF_CONTAINERS = {
    "looping.example.org": ("passed", "8441"),
    "strict.example.org": ("passed", "restart of strict-renewer"),
    "unloaded.example.org": ("failed", "8443"),
    "idle.example.org": ("failed", "no job ordered"),
}


def renew_in(folder, name, hosts, playbook, subnet, twin_keys, **keys):
    """Return the result for each certificate of a site."""
    (folder / "hosts").write_text(hosts)
    (folder / "site.yml").write_text(playbook)
    address = hosts.split("ansible_host=")[1].split()[0]
    call(folder, "new", name, "-i", "hosts", "--playbook", "site.yml", "--load", f"http://{address}/")
    file = folder / "inventories" / name / "cluster.yml"
    described = yaml.safe_load(file.read_text()) | {"testbed_id": name, "subnet": subnet, **keys}
    described["twin"] |= {"stand_ins": {"certificates": True}, **twin_keys}
    file.write_text(yaml.safe_dump(described))
    with cluster(folder, name):
        return by_name(rehearse(folder, name, "certificates", 10))


@pytest.fixture(scope="module")
def of_hosts(tmp_path_factory):
    folder = tmp_path_factory.mktemp("clients")
    twin_keys = {"floating_addresses": [FLOATING]}
    return renew_in(folder, "clients", PAIR, COMMON + ON_HOSTS, "10.77.171.0/24", twin_keys)


@pytest.fixture(scope="module")
def of_debian_13(tmp_path_factory):
    folder = tmp_path_factory.mktemp("newer")
    playbook = COMMON + ON_DEBIAN_13
    twin_keys = {"runs_containers": True}
    return renew_in(folder, "newer", BOX, playbook, "10.77.174.0/24", twin_keys, image={"release": "trixie"})


@pytest.fixture(scope="module")
def of_containers(tmp_path_factory):
    folder = tmp_path_factory.mktemp("loops")
    return renew_in(folder, "loops", BOX, IN_CONTAINERS, "10.77.172.0/24", {"runs_containers": True})


def check(item, status, fact):
    assert item.status == status, item
    assert fact in " ".join([item.sentence, *item.why]), item


@pytest.mark.parametrize("name", OF_HOSTS)
def test_a_client_on_a_host_has_its_result(of_hosts, name):
    check(of_hosts[name], *OF_HOSTS[name])


def test_a_finding_names_the_task_that_has_ordered_its_own_certificate(of_hosts):
    ordering = [place for place in of_hosts["late.example.org"].where if ".example.org" in place]
    assert [place.split()[-1] for place in ordering] == ["late.example.org"]


@pytest.mark.parametrize("name", OF_CONTAINERS)
def test_a_loop_in_a_container_has_its_result(of_containers, name):
    check(of_containers[name], *OF_CONTAINERS[name])


@pytest.mark.parametrize("name", OF_DEBIAN_13)
def test_a_client_of_debian_13_has_its_result(of_debian_13, name):
    check(of_debian_13[name], *OF_DEBIAN_13[name])


def test_the_layers_in_containerds_store_are_not_searched(of_debian_13):
    assert set(of_debian_13) == set(OF_DEBIAN_13)
