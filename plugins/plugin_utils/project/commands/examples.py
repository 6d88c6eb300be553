# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A command whose help ends with examples."""

from __future__ import annotations

import textwrap
from collections.abc import Mapping
from typing import Any

import click


class Command(click.Command):
    """A command with `examples`: command lines by what they do."""

    def __init__(self, name: str, examples: Mapping[str, str], **settings: Any):
        super().__init__(name, **settings)
        self.examples = examples

    @property
    def summary(self) -> str:
        """The first sentence of the help."""
        return (self.help or "").partition("\n")[0]

    @property
    def example_text(self) -> str:
        """The examples, each below a comment, as a shell would read them."""
        return "\n\n".join(f"# {purpose}.\n{line}" for purpose, line in self.examples.items())

    def format_epilog(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the examples without wrapping them, so that they can be copied."""
        with formatter.section("Examples"):
            formatter.write(textwrap.indent(f"{self.example_text}\n", "  "))
