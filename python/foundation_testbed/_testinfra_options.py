# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Let a suite define options that testinfra has too, such as `--hosts`.

The testbed installs testinfra, and pytest then loads it into every suite of that environment. Pytest refuses
a second option of the same name, and has no public way to remove one, so this uses the parser's own tables.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from typing import Any


@contextlib.contextmanager
def without_testinfra_options(config: Any, parser: Any) -> Iterator[None]:
    """Hide testinfra's options, and afterwards bring back those whose names are still free."""
    actions = getattr(getattr(parser, "optparser", None), "_option_string_actions", None)
    if actions is None:  # a pytest before 9, beside which the testbed cannot be installed
        yield
        return
    group = parser.getgroup("testinfra")
    options = list(group.options)
    group.options.clear()
    hidden_actions = {name: actions.pop(name) for option in options for name in option.names()}
    values = vars(config.option)
    hidden_defaults = {option.dest: values.pop(option.dest) for option in options}
    try:
        yield
    finally:
        group.options += [option for option in options if actions.keys().isdisjoint(option.names())]
        for name, action in hidden_actions.items():
            actions.setdefault(name, action)
        for destination, default in hidden_defaults.items():
            values.setdefault(destination, default)
