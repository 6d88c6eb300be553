---
security_fixes:
  - An ``oci-archive:`` image could overwrite any file on the controller through a link. The testbed now reads every image archive itself, and refuses links that lead outside, devices and similar entries.
  - An image may unpack to at most 32 GiB; ``testbed_max_image_size`` raises the limit.
  - A ``vm.image`` could show its machine any file of the host. An external data file is now refused, and so is a backing file that is not a disk image.
  - A warning names the files outside the project, the controller's variables and the private folders, such as ``.git`` and ``inventories``, that a Compose file sends to nodes.
bugfixes:
  - A refused image no longer stays in the cache, where it got the good image refused too. A cache that is already spoiled heals at its next use.
  - An image archive that is replaced by one with the same manifest is read again.
