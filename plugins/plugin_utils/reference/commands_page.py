# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The generated part of docs/reference/commands.md, from the help of the commands."""

from __future__ import annotations

import re
from collections.abc import Iterator
from inspect import cleandoc

import click

from ..project.command import SECTIONS
from ..project.commands.examples import Command

# What a terminal shows as plain text, and a page as code: options, variables, folders and files.
CODE = re.compile(r"(?<= )(--?[a-z][a-z-]*|[$@][A-Z_]+|\w+/|\w+\.(?:yml|cfg))(?=[ ,.]|$)")


def commands_page() -> str:
    """Return a table of all commands, and a section on each (Markdown)."""
    commands = [command for section in SECTIONS.values() for command in section]
    lines = ["| command | what it does |", "|---|---|"]
    lines += [f"| [`{command.name}`](#testbed-{command.name}) | {command.summary} |" for command in commands]
    return "\n\n".join(["\n".join(lines), *(block for command in commands for block in _blocks(command))])


def _blocks(command: Command) -> Iterator[str]:
    context = click.Context(command)
    yield f"## testbed {command.name}"
    yield f"`testbed {command.name} {' '.join(command.collect_usage_pieces(context))}`"
    yield from map(_prose, cleandoc(command.help or "").split("\n\n"))
    yield f"```sh\n{command.example_text}\n```"
    for heading, options in command.options_by_heading(command.params).items():
        if command.option_groups:
            yield f"### {heading}"
        rows = [_row(option, context) for option in options]
        yield "\n".join(["| option | what it does |", "|---|---|", *rows])


def _row(option: click.Option, context: click.Context) -> str:
    usage = "`, `".join(option.opts)
    if not (option.is_flag or option.count):
        usage += " " + option.make_metavar(context).replace("|", "` or `")
    repeat = " You can repeat this option." if option.multiple else ""
    return f"| `{usage}` | {_prose(option.help or '')}{repeat} |"


def _prose(text: str) -> str:
    return CODE.sub(r"`\1`", " ".join(text.split()))
