# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find out whether the text before a URL's `@` is more than a login. Pure.

A password may have any character, so a wrong reading can pass for one. The load would then lose a host, or
plan the end of the real password as its host. No error or warning repeats the text.
"""

from __future__ import annotations

import re

from ...module_utils.mistake import Mistake

_PASSWORD_PARAMETER = re.compile(r"[?&;,][\w-]*(?:password|passwd|pwd)=", re.IGNORECASE)
_IPV4 = r"\d{1,3}(?:\.\d{1,3}){3}"
_CERTAIN_HOST = re.compile(rf"(?:(?:^|@){_IPV4}(?::\d+)?|@[\w.-]+:\d+)[/?,;| ]")
_HOST_IN_A_LIST = r"@[\w.-]+(?:[/?][^@]*)?[,;| ]+"
_USER = re.compile(r"[^:@]*[:@]")


def ambiguous_at_sign() -> Mistake:
    """Return the mistake of a URL whose login may end at more than one place."""
    given = "a URL with a @ that may be part of a parameter or end the password"
    return Mistake(given=given, allowed="one with %40 for each @ in its password and its parameters")


def check_login(login: str, kind: str) -> None:
    """Raise a Mistake if a login includes a parameter with a password, or a host of the URL."""
    if _PASSWORD_PARAMETER.search(login):
        raise ambiguous_at_sign()
    if _CERTAIN_HOST.search(login) or _repeats_user_after_host(login):
        allowed = f"one login for all hosts, as in {kind}://USER@HOST,HOST/NAME, and %40 for any other @"
        raise Mistake(given="a URL with a @ after a host", allowed=allowed)


def login_warnings(login: str) -> list[str]:
    """Return a warning if a login may be a list of hosts, but may as well have an unusual password."""
    if re.search(_HOST_IN_A_LIST, login):
        return ["the load uses only the hosts after the last @; write a @ in a password as %40"]
    return []


def _repeats_user_after_host(login: str) -> bool:
    """Return whether a login is like `app:pw@a,app:pw`, the start of a list in which each host has one."""
    text = f"{login}@"
    user = _USER.match(text)
    return bool(user and re.search(_HOST_IN_A_LIST + re.escape(user[0]), text))
