# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The lookups that ask a store of secrets, and that a twin can answer with made-up values."""

from __future__ import annotations

STORES = {
    "1Password": ("onepassword", "onepassword_doc", "onepassword_raw", "onepassword_ssh_key"),
    "AWS Secrets Manager": ("aws_secret", "secretsmanager_secret"),
    "AWS SSM": ("aws_ssm", "ssm_parameter"),
    "Azure Key Vault": ("azure_keyvault_secret",),
    "Bitwarden": ("bitwarden", "bitwarden_secrets_manager"),
    "Conjur": ("conjur_variable",),
    "credstash": ("credstash",),
    "Google Secret Manager": ("gcp_secret_manager",),
    "HashiCorp Vault": (
        "hashi_vault",
        "vault_kv1_get",
        "vault_kv2_get",
        "vault_login",
        "vault_read",
        "vault_token_create",
    ),
    "keyring": ("keyring",),
    "LastPass": ("lastpass",),
    "pass": ("passwordstore",),
    "sops": ("sops",),
}
"""The lookups of each store, without their collections."""


def store_of(lookup: str) -> str | None:
    """Return the store that a lookup asks, by its short or full name; None for any other lookup."""
    short_name = lookup.rpartition(".")[2]
    return next((store for store, lookups in STORES.items() if short_name in lookups), None)
