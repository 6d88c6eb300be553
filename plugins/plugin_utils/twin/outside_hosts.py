# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The well-known hosts outside a site: public package sources, and services that change real things. Pure."""

from __future__ import annotations

import enum
from collections.abc import Mapping
from fnmatch import fnmatchcase


class HostKind(enum.Enum):
    """What an outside host is for. The value names it in a sentence."""

    PACKAGES = "a public package source"
    ACME = "a certificate authority"
    NOTIFICATIONS = "a chat or monitoring service"
    SECRETS = "a store of secrets"
    DNS = "a DNS provider's API"
    CLOUD = "a cloud's API"
    UNKNOWN = "an unknown host"

    @property
    def changes_real_things(self) -> bool:
        """Whether a twin with real secrets would act on production there. Nobody is advised to open it."""
        return self not in (HostKind.PACKAGES, HostKind.UNKNOWN)


_GITHUB_FILES = (
    "codeload.github.com", "raw.githubusercontent.com", "objects.githubusercontent.com",
    "release-assets.githubusercontent.com",
)  # fmt: skip
PACKAGE_SOURCES: Mapping[str, tuple[str, ...]] = {
    # Languages
    "pypi.org": ("files.pythonhosted.org",),
    "pypi.python.org": ("pypi.org", "files.pythonhosted.org"),
    "bootstrap.pypa.io": (),
    "www.python.org": (),
    "registry.npmjs.org": (),
    "registry.yarnpkg.com": (),
    "nodejs.org": (),
    "rubygems.org": ("index.rubygems.org",),
    "cache.ruby-lang.org": (),
    "getcomposer.org": (),
    "repo.packagist.org": ("api.github.com", "codeload.github.com"),
    "repo.maven.apache.org": (),
    "repo1.maven.org": (),
    "plugins.gradle.org": ("plugins-artifacts.gradle.org",),
    "services.gradle.org": ("github.com", *_GITHUB_FILES),
    "go.dev": ("dl.google.com",),
    "golang.org": ("go.dev", "dl.google.com"),
    "proxy.golang.org": ("sum.golang.org", "storage.googleapis.com"),
    "sh.rustup.rs": ("static.rust-lang.org",),
    "index.crates.io": ("static.crates.io",),
    "galaxy.ansible.com": ("ansible-galaxy-ng.s3.dualstack.us-east-1.amazonaws.com",),
    # Source code and releases
    "github.com": _GITHUB_FILES,
    "downloads.apache.org": (),
    "dlcdn.apache.org": (),
    "archive.apache.org": (),
    "releases.hashicorp.com": (),
    "dl.k8s.io": ("cdn.dl.k8s.io",),
    "awscli.amazonaws.com": (),
    # Images
    "registry-1.docker.io": (
        "auth.docker.io", "production.cloudflare.docker.com", "production.cloudfront.docker.com",
        "docker-images-prod.6aa30f8b08e16409b46e0173d6de2f56.r2.cloudflarestorage.com",
    ),
    "ghcr.io": ("pkg-containers.githubusercontent.com",),
    "quay.io": ("cdn.quay.io", *(f"cdn0{number}.quay.io" for number in range(1, 7))),
    "registry.gitlab.com": ("gitlab.com", "cdn.registry.gitlab-static.net"),
    # Distributions, and vendors' repositories for them
    "deb.debian.org": (),
    "security.debian.org": (),
    "archive.ubuntu.com": ("security.ubuntu.com",),
    "ppa.launchpadcontent.net": ("api.launchpad.net", "keyserver.ubuntu.com"),
    "dl.rockylinux.org": (),
    "dl.fedoraproject.org": (),
    "get.docker.com": ("download.docker.com",),
    "pkgs.k8s.io": ("prod-cdn.packages.k8s.io",),
    "packagecloud.io": ("d3fo0g5hm7lbuv.cloudfront.net",),
    "apt.postgresql.org": (),
    "apt.releases.hashicorp.com": (),
    "apt.grafana.com": (),
    "artifacts.elastic.co": (),
    "deb.nodesource.com": (),
    "nginx.org": (),
    "packages.redis.io": (),
    "packages.sury.org": (),
    "repo.mongodb.org": (),
}  # fmt: skip
"""The usual public sources, each with the hosts to which it redirects or refers its clients."""
ALSO_APIS = ("api.github.com", "gitlab.com", "api.launchpad.net", "storage.googleapis.com")
"""The hosts among these that also serve an API."""
TAKE_NO_WRITES = frozenset({
    "files.pythonhosted.org", "bootstrap.pypa.io", "nodejs.org", "cache.ruby-lang.org", "getcomposer.org",
    "repo.packagist.org", "repo.maven.apache.org", "repo1.maven.org", "plugins-artifacts.gradle.org",
    "services.gradle.org", "dl.google.com", "proxy.golang.org", "sum.golang.org", "sh.rustup.rs",
    "static.rust-lang.org", "index.crates.io", "static.crates.io", *_GITHUB_FILES, "downloads.apache.org",
    "dlcdn.apache.org", "archive.apache.org", "releases.hashicorp.com", "dl.k8s.io", "cdn.dl.k8s.io",
    "deb.debian.org", "security.debian.org", "archive.ubuntu.com", "security.ubuntu.com",
    "ppa.launchpadcontent.net", "dl.rockylinux.org", "dl.fedoraproject.org", "get.docker.com",
    "download.docker.com", "pkgs.k8s.io", "prod-cdn.packages.k8s.io", "apt.postgresql.org",
    "apt.releases.hashicorp.com", "apt.grafana.com", "artifacts.elastic.co", "deb.nodesource.com",
    "nginx.org", "packages.redis.io", "packages.sury.org", "repo.mongodb.org",
})  # fmt: skip
"""Those that only serve files; their owners publish elsewhere. TLS to them need not be read."""

ACME_HOSTS = (
    "acme-v02.api.letsencrypt.org", "acme-staging-v02.api.letsencrypt.org", "acme.zerossl.com",
    "api.buypass.com", "api.test4.buypass.no", "dv.acme-v02.api.pki.goog", "dv.acme-v02.test-api.pki.goog",
    "acme.ssl.com", "acme-api.actalis.com", "acme.digicert.com", "acme.sectigo.com",
)  # fmt: skip
"""The hosts of the usual ACME directories."""
ACME_PATTERNS = (*ACME_HOSTS, "*.api.letsencrypt.org", "api.zerossl.com", "acme.*.sectigo.com")
"""All hosts for which `twin.stand_ins.certificates` answers."""

# The first match counts, so a cloud's services for chat, secrets and DNS come before the cloud.
_HOST_PATTERNS = {
    HostKind.ACME: ACME_PATTERNS,
    HostKind.NOTIFICATIONS: (
        "hooks.slack.com", "slack.com", "api.slack.com", "discord.com", "discordapp.com", "api.telegram.org",
        "*.webhook.office.com", "outlook.office.com", "chat.googleapis.com", "webexapis.com",
        "*.zulipchat.com", "ntfy.sh", "api.pushover.net", "api.pushbullet.com", "api.twilio.com",
        "api.sendgrid.com", "api.mailgun.net", "api.eu.mailgun.net", "*.pagerduty.com", "api.opsgenie.com",
        "alert.victorops.com", "qyapi.weixin.qq.com", "api.eu.opsgenie.com",
        "hc-ping.com", "healthchecks.io", "cronitor.link", "nosnch.in",
        "*.uptimerobot.com", "uptime.betterstack.com", "api.pingdom.com", "api.statuspage.io",
        "api.datadoghq.*", "app.datadoghq.*", "api.newrelic.com", "api.rollbar.com", "api.honeybadger.io",
        "build.bugsnag.com", "sentry.io", "*.ingest.sentry.io",
    ),
    HostKind.SECRETS: (
        "secretsmanager.*.amazonaws.com", "ssm.*.amazonaws.com", "secretmanager.googleapis.com",
        "*.vault.azure.net", "my.1password.*", "api.bitwarden.*", "identity.bitwarden.*", "api.doppler.com",
    ),
    HostKind.DNS: (
        "api.cloudflare.com", "route53.amazonaws.com", "dns.googleapis.com", "dns.hetzner.com",
        "api.gandi.net", "dns.api.gandi.net", "api.dnsimple.com", "api.dnsmadeeasy.com", "api.godaddy.com",
        "api.namecheap.com", "api.porkbun.com", "api.nsone.net", "desec.io", "*.dedyn.io", "www.duckdns.org",
        "auth.acme-dns.io",
    ),
    HostKind.CLOUD: (
        "*.amazonaws.com", "*.amazonaws.com.cn", "*.api.aws", "*.googleapis.com", "management.azure.com",
        "login.microsoftonline.com", "graph.microsoft.com", "*.core.windows.net", "*.oraclecloud.com",
        "api.digitalocean.com", "*.digitaloceanspaces.com", "api.hetzner.cloud", "api.hetzner.com",
        "robot-ws.your-server.de", "api.linode.com", "api.vultr.com", "api.scaleway.com", "api.ovh.com",
        "*.api.ovh.com", "*.backblazeb2.com", "*.r2.cloudflarestorage.com", "api.fastly.com",
        "api.tailscale.com", "controlplane.tailscale.com", "metadata.google.internal", "169.254.*",
    ),
}  # fmt: skip
# A site may run such a service under any name. Then only the task's module shows what it is.
_MODULE_PATTERNS = {
    HostKind.ACME: ("acme_*",),
    HostKind.NOTIFICATIONS: (
        "slack", "mattermost", "rocketchat", "discord", "telegram", "matrix", "office_365_connector_card",
        "pushover", "pushbullet", "twilio", "sendgrid", "pagerduty*", "datadog_*", "grafana_annotations",
        "uptimerobot", "airbrake_deployment", "honeybadger_deployment", "newrelic_deployment",
        "rollbar_deployment",
    ),
    HostKind.SECRETS: ("vault_*", "onepassword*"),
    HostKind.DNS: ("*_dns", "*_dns_record*", "route53*", "dnsimple*", "dnsmadeeasy", "gandi_livedns"),
    HostKind.CLOUD: (
        "ec2_*", "s3_*", "aws_*", "azure_rm_*", "gcp_*", "hcloud_*", "proxmox*", "vmware_*", "gitlab_*",
        "github_deploy_key", "github_key", "github_repo", "github_webhook",
    ),
}  # fmt: skip
_PACKAGE_HOSTS = {*PACKAGE_SOURCES, *(host for hosts in PACKAGE_SOURCES.values() for host in hosts)}


def kind_of(host: str, module: str = "") -> HostKind:
    """Return what a host is for; it may have a port. `module` is that of the task which calls it."""
    name = host.partition(":")[0].lower().removesuffix(".")
    by_module = _first_match(module.rpartition(".")[2], _MODULE_PATTERNS)
    if name in ALSO_APIS and by_module is not HostKind.UNKNOWN:
        return by_module
    if name in _PACKAGE_HOSTS:
        return HostKind.PACKAGES
    by_name = _first_match(name, _HOST_PATTERNS)
    if by_name is not HostKind.UNKNOWN:
        return by_name
    return by_module


def _first_match(name: str, patterns_by_kind: Mapping[HostKind, tuple[str, ...]]) -> HostKind:
    for kind, patterns in patterns_by_kind.items():
        if any(fnmatchcase(name, pattern) for pattern in patterns):
            return kind
    return HostKind.UNKNOWN


def with_redirects(host: str) -> list[str]:
    """Return a host, and the others that a download from it needs."""
    return [host, *PACKAGE_SOURCES.get(host, ())]
