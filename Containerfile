# The testbed with all that it needs. bin/testbed-container builds and runs it, and so does the devcontainer.
# Debian 12's own Python 3.11 runs the versions of Ansible that most sites have.
ARG BASE=python:3.15-slim-bookworm
FROM $BASE

RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      ca-certificates curl debian-archive-keyring docker-compose e2fsprogs git gnupg iproute2 make mmdebstrap mount \
      nftables openssh-client openssl procps python3 python3-venv rsync skopeo sudo systemd-container umoci util-linux \
 && rm -r /var/lib/apt/lists/*

# The user's Ansible runs in one of these. They have only its compiled libraries; see container/users-ansible.
COPY container/users-ansible /opt/users-ansible/program
RUN mkdir /opt/users-ansible/lib && for python in /usr/bin/python3.11 python3.15; do \
      folder=/opt/users-ansible/${python##*/}; \
      $python -m venv $folder \
      && $folder/bin/pip install --no-cache-dir bcrypt cryptography MarkupSafe PyYAML \
      && echo 'import os, site; site.addsitedir(os.environ.get("TESTBED_USERS_PACKAGES", os.devnull))' \
           > $folder/lib/${python##*/}/site-packages/users.pth \
      && for name in config connection doc galaxy inventory playbook vault; do \
           sed "1c#!$folder/bin/python" /opt/users-ansible/program > $folder/bin/ansible-$name; \
         done \
      && chmod +x $folder/bin/ansible-* || exit; \
    done

COPY requirements /opt/source/requirements
RUN python3.15 -m venv /opt/testbed \
 && /opt/testbed/bin/pip install --no-cache-dir -r /opt/source/requirements/run.txt -c /opt/source/requirements/constraints.txt
COPY . /opt/source
RUN /opt/testbed/bin/pip install --no-cache-dir /opt/source \
 && ln -s /opt/testbed/bin/testbed /opt/source/container/testbed-for-user /usr/local/bin/

ENV LANG=C.UTF-8
# An overlay cannot hold the nodes' own overlays.
VOLUME /var/lib/foundation-testbed
CMD ["sleep", "infinity"]
