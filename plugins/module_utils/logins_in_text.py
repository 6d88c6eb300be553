# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Hide passwords in a value that an error quotes. Pure.

That value is wrong in some way, so nothing says where a password in it ends. So this hides too much
rather than too little.
"""

from __future__ import annotations

import re

HIDDEN = "(hidden)"
_BEFORE_PASSWORD = re.compile(
    r"""(password|passwd|pwd)\\?["']?\s?[=:]\s?(?=\S)"""
    r"""|://[\w.-]*:(?!\d+\b)(?=[^@]*$)""",  # a login that YAML has cut short, as before a comment
    re.IGNORECASE,
)
_START_OF_LOGIN = re.compile(r"""(?<!["']):(//)?""")
_END_OF_LOGIN = re.compile(r"(?s).*(?=@(?!sha\d))")  # an image's digest also follows an @


def without_passwords(text: str) -> str:
    """Return a text without the login of any address, and without all that follows a password's key."""
    key = _BEFORE_PASSWORD.search(text)
    hidden_from = key.end() if key else len(text)
    shown = text[:hidden_from]
    login_end = _END_OF_LOGIN.match(text)
    login_start = _START_OF_LOGIN.search(shown, 0, login_end.end()) if login_end else None
    if login_end and login_start:
        shown = shown[: login_start.end()] + HIDDEN + shown[login_end.end() :]
    return shown + HIDDEN if key and not shown.endswith(HIDDEN) else shown
