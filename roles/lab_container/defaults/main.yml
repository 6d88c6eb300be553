---
# Seconds within which all nodes must answer ssh.
lab_container_timeout_s: 120
# Whether removing the lab also removes the cached images, which every lab of this machine shares.
lab_container_purge_images: false
