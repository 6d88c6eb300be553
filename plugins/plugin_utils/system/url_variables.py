# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The variables of Ansible in a load's URL: which it has, and the URL with their values. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from urllib.parse import quote

from .passwords import variable_named
from .store_url import scheme_of

TEMPLATE = re.compile(r"\{\{\s*(?P<name>[A-Za-z_][^{}]*?)(?P<encodes>\s*\|\s*urlencode)?\s*\}\}")
_WHOLE = r"\{\{[^{}|]*\}\}"
_AS_PASSWORD = re.compile(rf"(?<=:){_WHOLE}(?=@)|(?<=password=){_WHOLE}(?=&|$)", re.IGNORECASE)
_AS_ONLY_WORD_OF_LOGIN = re.compile(rf"(?<=://){_WHOLE}(?=@)")
_REST_OF_LOGIN = re.compile(r"[^/?#]*@")
_BEFORE_LOGIN_PARAMETER = re.compile(r"[?&]\w*(?:user|username|password)=[^&]*$", re.IGNORECASE)


def masked(text: str) -> str:
    """Return a text with a plain word in the place of each variable."""
    return TEMPLATE.sub("x", text)


def starts_with_variable(text: str) -> bool:
    """Return whether a text is one word like `{{ base_url }}/cart`, which no shell could run."""
    return bool(TEMPLATE.match(text.strip())) and len(masked(text).split()) == 1


def variables_to_fill(url: str, has_password: bool) -> list[str]:
    """Return the variables without which a URL cannot be read; raises a Mistake for an expression.

    That is none if only whole passwords are variables: the sending host looks those up by name.
    `has_password` says that the load has the key `password`.
    """
    rest = url
    if scheme := scheme_of(url):
        rest = _AS_PASSWORD.sub("", rest)
        if scheme.kind == "redis" and not has_password and "password=" not in rest:
            rest = _AS_ONLY_WORD_OF_LOGIN.sub("", rest)
    if not TEMPLATE.search(rest):
        return []
    return list(dict.fromkeys(variable_named(template["name"]) for template in TEMPLATE.finditer(url)))


def filled_url(url: str, values: Mapping[str, str]) -> str:
    """Return a URL with the value of each variable.

    As in Ansible, a value is text of the URL, so it may be several hosts or a whole URL. Only a user and a
    password are escaped, as these mean themselves whatever characters they have.
    """

    def value_of(template: re.Match[str]) -> str:
        value = values[variable_named(template["name"])]
        if _is_in_login(masked(url[: template.start()]), masked(url[template.end() :])):
            return quote(value, safe="")
        return quote(value) if template["encodes"] else value

    return TEMPLATE.sub(value_of, url).strip()


def _is_in_login(before: str, after: str) -> bool:
    """Return whether the place between two texts is in a user or a password."""
    if not before or before.lower().startswith(("http://", "https://")):
        return False
    return bool(_REST_OF_LOGIN.match(after) or _BEFORE_LOGIN_PARAMETER.search(before))
