# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check the files in group_vars and host_vars, which Ansible would read only in the middle of a playbook."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import AnsibleVaultError

from ..inputs.printable import printable
from ..inputs.validation import InputError


def check_variable_files(
    loader: DataLoader, folder: Path, groups: Iterable[str], hosts: Iterable[str]
) -> None:
    """Raise InputError with one line for each file of these groups and hosts that Ansible cannot read."""
    places = {folder.resolve() / "group_vars": groups, folder.resolve() / "host_vars": hosts}
    files = [
        file
        for place, names in places.items()
        if place.is_dir()
        for name in names
        for file in loader.find_vars_files(str(place), name)
    ]
    if problems := [problem for file in files for problem in _problems(loader, file)]:
        raise InputError(problems)


def _problems(loader: DataLoader, file: str) -> Iterator[str]:
    """Yield the mistake in a file, without its text, which may be secret."""
    try:
        Path(file).read_text(encoding="utf-8")
        # With the arguments of Ansible's own call, which then finds the result in the cache.
        data = loader.load_from_file(file, cache="all", unsafe=True, trusted_as_template=True)
    except OSError as error:
        yield f"{file}: cannot be read: {error.strerror}"
    except UnicodeError:
        yield f"{file}: is not UTF-8 text; save it as UTF-8"
    except AnsibleVaultError:
        return  # listing the hosts and checking the syntax need no password
    except AnsibleError as error:
        line = getattr(error.obj, "line_num", None)
        reason = printable(error.message.removeprefix("YAML parsing failed: "))
        yield f"{file}{f':{line}' if line else ''}: is not valid YAML: {reason}"
    else:
        if data and not isinstance(data, Mapping):
            yield f"{file}: given no mapping; allowed: variables, such as `name: value`"
