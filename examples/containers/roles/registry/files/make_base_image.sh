#!/bin/sh -e
# Usage: make_base_image.sh USER PASSWORD. Publishes an image with Python, Redis and BusyBox on this host.
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
. /etc/os-release
mmdebstrap --quiet --variant=extract --include=busybox,redis-tools,python3.11 \
  "$VERSION_CODENAME" "$work/root" $(grep -rlE '^(deb |Types:)' /etc/apt/sources.list*)
rm -rf "$work"/root/usr/share/doc "$work"/root/usr/share/locale "$work"/root/var/cache/apt
chroot "$work/root" /bin/busybox --install -s /bin
ln -s redis-check-rdb "$work/root/usr/bin/redis-server"
tar -C "$work/root" -cf "$work/root.tar" .
skopeo copy --quiet --dest-tls-verify=false --dest-creds "$1:$2" "tarball:$work/root.tar" docker://127.0.0.1:5000/base:1
