# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The entry point of the `testbed` command; the subcommands are in `commands/`."""

from __future__ import annotations

import sys

import click

from ..inputs.exit_status import ExitStatus
from ..inputs.ownership import hand_over_at_exit
from ..manual import CONTENTS
from ..version import VERSION
from .commands import cluster, preparing, results, testing

SECTIONS = {
    "Prepare a project": [preparing.doctor, preparing.new, preparing.try_client],
    "Manage the cluster": [
        cluster.up, cluster.status, cluster.ssh, cluster.heal, cluster.reset, cluster.lock, cluster.unlock,
        cluster.down, cluster.prune,
    ],
    "Test a system": [
        testing.grid, testing.diff, testing.run, testing.search, testing.regress, testing.check,
    ],
    "Read the results": [results.open_report, results.logs, results.report, results.merge],
}  # fmt: skip
EPILOG = f"""`testbed COMMAND --help` shows a command's options and examples.

Exit status: 0 pass, 10 fail, 11 unknown, 12 bad input, 13 cluster not healthy,
4 host unreachable, 2 other error.

\b
Completion: eval "$(_TESTBED_COMPLETE=bash_source testbed)", or zsh_source, fish_source
Manual: {CONTENTS}"""


class SectionedGroup(click.Group):
    """A group whose help lists the commands by section."""

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write each command with its whole first sentence."""
        width = max(map(len, self.commands))
        for title, commands in SECTIONS.items():
            with formatter.section(title):
                formatter.write_dl([(f"{command.name:<{width}}", command.summary) for command in commands])


@click.group(
    cls=SectionedGroup,
    commands=[command for commands in SECTIONS.values() for command in commands],
    epilog=EPILOG,
    context_settings={"help_option_names": ["-h", "--help"]},
)
@click.version_option(VERSION, message="%(version)s")
def testbed() -> None:
    """Break a distributed system under load, and check whether it kept its promises."""


def main() -> None:
    """Run the command line."""
    hand_over_at_exit()
    try:
        testbed(prog_name="testbed", standalone_mode=False)
    except click.ClickException as error:
        error.show()
        sys.exit(ExitStatus.BAD_INPUT)
    except click.Abort:
        sys.exit(130)


if __name__ == "__main__":
    main()
