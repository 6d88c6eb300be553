---
# Resolved only when it is used, as community.libvirt is an optional dependency.
lab_vm_virt: community.libvirt.virt
