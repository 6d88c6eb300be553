# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A command whose help groups its options, and ends with examples."""

from __future__ import annotations

import textwrap
from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any

import click


class Command(click.Command):
    """A command with `examples`: command lines by what they do.

    `option_groups` has flags by the heading under which the help lists them. An option can be in several
    groups; those that are in none come last.
    """

    def __init__(
        self,
        name: str,
        examples: Mapping[str, str],
        option_groups: Mapping[str, Sequence[str]] | None = None,
        **settings: Any,
    ):
        super().__init__(name, **settings)
        self.examples = examples
        self.option_groups = option_groups or {}

    @property
    def summary(self) -> str:
        """The first sentence of the help."""
        return (self.help or "").partition("\n")[0]

    @property
    def example_text(self) -> str:
        """The examples, each below a comment, as a shell would read them."""
        return "\n\n".join(f"# {purpose}.\n{line}" for purpose, line in self.examples.items())

    def options_by_heading(self, parameters: Sequence[click.Parameter]) -> dict[str, list[click.Option]]:
        """Return the options among the `parameters`, by heading."""
        options = [parameter for parameter in parameters if isinstance(parameter, click.Option)]
        by_flag = {flag: option for option in options for flag in option.opts}
        groups = {}
        for heading, flags in self.option_groups.items():
            groups[heading] = [by_flag[flag] for flag in flags]
        grouped = {option for group in groups.values() for option in group}
        if others := [option for option in options if option not in grouped]:
            groups["Other options" if grouped else "Options"] = others
        return groups

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write each group of options under its heading."""
        for heading, options in self.options_by_heading(self.get_params(ctx)).items():
            with formatter.section(heading):
                formatter.write_dl([row for option in options if (row := option.get_help_record(ctx))])

    def format_epilog(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the examples without wrapping them, so that they can be copied."""
        with formatter.section("Examples"):
            formatter.write(textwrap.indent(f"{self.example_text}\n", "  "))


subcommand = partial(click.command, cls=Command)
