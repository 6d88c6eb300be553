# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Start Ansible with the task that serves a `Lab`; the arguments are its socket and its inventory."""

from __future__ import annotations

import os
from pathlib import Path

import click

from ..inputs.exit_status import ExitStatus
from ..project.commands.options import UnknownInventory, with_inventory
from ..project.location import enter_project
from ..project.node_access import environment, is_twin, require_root


@click.command()
@click.argument("descriptor", type=int)
@with_inventory
def launch(descriptor: int, inventory: Path) -> None:
    """Replace this process with Ansible, which inherits the socket."""
    os.environ["TESTBED_COMMAND"] = 'env "PATH=$PATH" pytest'
    inventory = enter_project(inventory)
    if is_twin(inventory):
        raise click.ClickException(
            f"inventory: given {inventory}, a twin, whose addresses lead from your tests to the original "
            "hosts; allowed: any other cluster. Tests in a system's role run in the seal "
            "(docs/guides/twin.md)"
        )
    require_root(inventory)
    task = ["-m", "foundation.testbed.serve_lab", "-a", f"descriptor={descriptor}", "--task-timeout=0"]
    os.execvpe("ansible", ["ansible", "localhost", "-i", str(inventory), *task], environment())


if __name__ == "__main__":
    try:
        launch(standalone_mode=False)
    except click.ClickException as error:
        message = error.mistake.under("inventory") if isinstance(error, UnknownInventory) else error.message
        click.echo(message, err=True)
        raise SystemExit(ExitStatus.BAD_INPUT) from None
