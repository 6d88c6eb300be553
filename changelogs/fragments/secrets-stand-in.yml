---
minor_changes:
  - >-
    With ``twin.stand_ins.secrets``, a lookup in a store of secrets, such as 1Password, Bitwarden, Vault, sops or AWS, gets a
    made-up value that is stable for its key. Without the key, a playbook that fails at such a lookup names it.
