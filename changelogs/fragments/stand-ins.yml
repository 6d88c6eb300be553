---
minor_changes:
  - >-
    With ``twin.stand_ins.certificates``, a twin answers for Let's Encrypt and the other usual ACME directories, with an authority
    of its own. The ordered names lead to the site.
  - >-
    The hosts under ``twin.stand_ins.notifications`` answer every request with success. ``testbed up`` and every verdict list what
    a twin has stood in for.
  - >-
    A twin's hosts and its Ansible trust the authorities under ``twin.trusted_authorities``, such as that of a company's proxy.
  - >-
    An HTTPS load verifies the server's certificate with ``verify_certificate``. The first ``testbed up`` sets that if the site
    has ordered a certificate.
bugfixes:
  - >-
    The first ``testbed up`` proposes a load for a server that refuses TLS without a server name, such as Caddy.
