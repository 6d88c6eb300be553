# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the user's git repository. Nothing here changes its files, its index or its references."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, NamedTuple

from ...module_utils.mistake import Mistake
from ...module_utils.values import quoted
from ..inputs.printable import printable
from ..inputs.validation import InputError

MAIN_BRANCHES = ("origin/HEAD", "origin/main", "origin/master", "main", "master")
"""A local branch may be behind, or may be the very one that is being changed."""
SUBMODULE_MODE = "160000"


class NoBase(Exception):
    """There is nothing to compare the working tree with. The message says why, as a sentence."""


class Base(NamedTuple):
    """The commit at which the working tree has left the branch with some `name`."""

    name: str
    commit: str
    time_s: int

    @property
    def words(self) -> str:
        """Its name with its short hash."""
        short = self.commit[:7]
        return short if self.commit.startswith(self.name) else printable(f"{self.name} {short}")


@dataclass(frozen=True)
class Git:
    """The repository at `top`. git runs as the `identity` that owns it, as its filters need their keys."""

    top: Path
    environment: Mapping[str, str]
    identity: Mapping[str, Any]

    @classmethod
    def around(cls, folder: Path, environment: Mapping[str, str], identity: Mapping[str, Any]) -> Git:
        """Return the repository that has a folder; raises NoBase."""
        # In a hook, these variables name the user's own index.
        own = {
            name: value for name, value in environment.items() if name not in ("GIT_DIR", "GIT_INDEX_FILE")
        }
        git = cls(folder, own, identity)
        return replace(git, top=Path(git._run("rev-parse", "--show-toplevel").removesuffix("\n")).resolve())

    def find_base(self, given: str | None) -> Base:
        """Return the merge base with a revision, or with the main branch; raises InputError or NoBase."""
        name = next(filter(self._knows, [given] if given else MAIN_BRANCHES), None)
        is_shallow = self._run("rev-parse", "--is-shallow-repository").strip() == "true"
        commit = self._try("merge-base", "--end-of-options", name, "HEAD") if name else ""
        if name and commit:
            if name == MAIN_BRANCHES[0]:
                name = self._run("rev-parse", "--abbrev-ref", name).strip()
            return Base(
                name, commit, int(self._run("log", "-1", "--no-show-signature", "--format=%ct", commit))
            )
        wanted = given or "the main branch"
        if is_shallow:
            raise NoBase(f"This clone is shallow, and lacks {wanted}; run `git fetch --unshallow`.")
        if not self._knows("HEAD"):
            raise NoBase("The repository has no commit yet.")
        reason = f"{quoted(name)}, which has nothing in common with HEAD" if name else given and quoted(given)
        raise InputError(
            Mistake(
                "REV",
                given=reason or "none, and there is no branch main or master",
                allowed="a branch or a commit",
            )
        )

    def export(self, commit: str, target: Path) -> None:
        """Write the files of a commit and of its submodules into a folder; raises NoBase."""
        index = target.with_name(f".{target.name}.index")
        git = replace(self, environment={**self.environment, "GIT_INDEX_FILE": str(index)})
        try:
            git._run("-c", "core.sparseCheckout=false", "-c", "core.splitIndex=false", "read-tree", commit)
            git._run("checkout-index", "--all", "--force", f"--prefix={target}/")
            submodules = dict(git._submodules())
        finally:
            index.unlink(missing_ok=True)
        for name, own_commit in submodules.items():
            inner = replace(self, top=self.top / name)
            if not (inner.top / ".git").exists():  # it is not checked out, or the change has removed it
                continue
            if not inner._knows(own_commit):
                raise NoBase(f"The submodule {printable(name)} lacks the commit {own_commit[:7]}; fetch it.")
            inner.export(own_commit, target / name)

    def has_file(self, commit: str, path: Path) -> bool:
        """Return whether a commit has a file."""
        return bool(self._try("rev-parse", "--verify", "--quiet", f"{commit}:{path}"))

    def working_files(self) -> Iterator[Path]:
        """Yield the files that git does not ignore, from `top`, also those of submodules."""
        for name in dict.fromkeys(self._names("--cached", "--others", "--exclude-standard")):
            path = self.top / name
            if path.is_symlink() or path.is_file():
                yield Path(name)
            elif (path / ".git").exists():
                yield from (name / inner for inner in replace(self, top=path).working_files())

    def ignored_paths(self) -> Iterator[Path]:
        """Yield the files and the whole folders that git ignores, such as installed roles."""
        yield from map(Path, self._names("--others", "--ignored", "--exclude-standard", "--directory"))
        for name, _commit in self._submodules():
            if (self.top / name / ".git").exists():
                yield from (name / inner for inner in replace(self, top=self.top / name).ignored_paths())

    def _submodules(self) -> Iterator[tuple[str, str]]:
        for entry in self._names("--stage"):
            fields, _tab, name = entry.partition("\t")
            mode, commit, _stage = fields.split()
            if mode == SUBMODULE_MODE:
                yield name, commit

    def _names(self, *options: str) -> list[str]:
        return list(filter(None, self._run("ls-files", "-z", *options).split("\0")))

    def _knows(self, revision: str) -> bool:
        return bool(
            self._try("rev-parse", "--verify", "--quiet", "--end-of-options", f"{revision}^{{commit}}")
        )

    def _try(self, *arguments: str) -> str:
        try:
            return self._run(*arguments).strip()
        except NoBase:
            return ""

    def _run(self, *arguments: str) -> str:
        try:
            done = subprocess.run(
                ["git", "--no-optional-locks", *arguments],
                cwd=self.top,
                env=self.environment,
                stdin=subprocess.DEVNULL,
                capture_output=True,
                check=False,
                **self.identity,
            )
        except FileNotFoundError:
            raise NoBase("git is not installed.") from None
        if done.returncode:
            reason = os.fsdecode(done.stderr).strip().partition("\n")[0]
            raise NoBase(f"git says: {printable(reason).removesuffix('.')}.")
        return os.fsdecode(done.stdout)
