# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A kept base as one file, for the cache of a CI system.

It has the site's secrets, and root boots what it contains. So it is only ever written encrypted, and nothing
of it is used unless all of it is authentic. It has its images too, as its disks fit no others.
"""

from __future__ import annotations

import os
import subprocess
from collections.abc import Collection
from compression import zstd
from dataclasses import dataclass, field
from functools import partial
from hashlib import sha256
from pathlib import Path
from typing import IO

from cryptography.cobblestone import Cobblestone256Decryptor, Cobblestone256Encryptor
from cryptography.exceptions import InvalidTag

from ...module_utils.containers.kept_state import remove_kept_state
from ...module_utils.containers.twin_state import TwinState
from ...module_utils.lab.command import LabError, remove_tree
from ...module_utils.lab.paths import LabPaths, NodePaths
from ...module_utils.linux.files import read_json, write_json
from ...module_utils.mistake import Mistake
from ..inputs.validation import InputError

KEY_VARIABLE = "TESTBED_CACHE_KEY"
SHORTEST_KEY = 32
PIECE_BYTES = 2**20
IMAGES = "images"
# An overlay marks deleted files and replaced folders with devices and extended attributes.
TAR = ("tar", "--xattrs", "--xattrs-include=*", "--acls", "--numeric-owner")


@dataclass(frozen=True)
class BaseFile:
    """The file at `path` for the base of one `lab`."""

    path: Path
    lab: LabPaths
    secret: str = field(repr=False)

    def require_own_secret(self, vault_passwords: Collection[str]) -> None:
        """Raise InputError unless the secret is long enough, and serves no other purpose."""
        allowed = (
            f"a secret of its own with at least {SHORTEST_KEY} characters, as from `openssl rand -hex 32`"
        )
        if len(self.secret) < SHORTEST_KEY:
            raise InputError(
                Mistake(KEY_VARIABLE, given="too short" if self.secret else "nothing", allowed=allowed)
            )
        if self.secret in vault_passwords:
            raise InputError(Mistake(KEY_VARIABLE, given="the password of a vault", allowed=allowed))

    def has(self, base_key: str) -> bool:
        """Return whether the file is that of a base. Only its start is read."""
        decryptor = Cobblestone256Decryptor(*self._key_and_context(base_key))
        try:
            with self.path.open("rb") as file:
                return bool(decryptor.update(file.read(PIECE_BYTES)))
        except FileNotFoundError, InvalidTag:
            return False

    def save(self, base_key: str) -> None:
        """Replace the file with the lab's kept state; raises LabError or OSError."""
        state = TwinState(self.lab.kept)
        images = sorted({Path(image) for name in state.names() for image in state.images(name)})
        command = [*TAR, "--create", "--sparse", f"--directory={self.lab.kept}", "."]
        for image in images:
            if not image.is_relative_to(self.lab.kept):
                command += [f"--directory={image.parent.parent}", f"{IMAGES}/{image.name}"]
        encryptor = Cobblestone256Encryptor(*self._key_and_context(base_key))
        compressor = zstd.ZstdCompressor(level=1)
        unfinished = self.path.with_name(f".{self.path.name}.new")
        self.path.parent.mkdir(parents=True, exist_ok=True)
        try:
            with unfinished.open("wb") as file, subprocess.Popen(command, stdout=subprocess.PIPE) as tar:
                for piece in iter(partial(_stream(tar.stdout).read, PIECE_BYTES), b""):
                    file.write(encryptor.update(compressor.compress(piece)))
                file.write(encryptor.update(compressor.flush()) + encryptor.finalize())
            if tar.returncode:
                raise LabError(f"tar has ended with status {tar.returncode}")
            unfinished.replace(self.path)
        finally:
            unfinished.unlink(missing_ok=True)

    def restore(self, base_key: str) -> bool:
        """Make the file the lab's kept state; returns False if it is damaged, or of any other base or key."""
        unfinished = self.lab.kept.with_name(f".{self.lab.testbed_id}")
        remove_kept_state(self.lab)
        unfinished.parent.mkdir(0o700, parents=True, exist_ok=True)
        unfinished.mkdir(0o700)
        try:
            self._unpack(base_key, unfinished)
            self._use_own_images(unfinished)
            unfinished.rename(self.lab.kept)
        except InvalidTag, zstd.ZstdError, EOFError:
            return False
        finally:
            remove_tree(unfinished)
        return True

    def _unpack(self, base_key: str, folder: Path) -> None:
        """The library releases only pieces that are authentic, and notices a missing end."""
        decryptor = Cobblestone256Decryptor(*self._key_and_context(base_key))
        decompressor = zstd.ZstdDecompressor()
        command = [*TAR, "--extract", "--preserve-permissions", f"--directory={folder}"]
        with (
            self.path.open("rb") as file,
            subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL) as tar,
        ):
            for piece in iter(partial(file.read, PIECE_BYTES), b""):
                if plain := decryptor.update(piece):
                    _stream(tar.stdin).write(decompressor.decompress(plain))
            if plain := decryptor.finalize():
                _stream(tar.stdin).write(decompressor.decompress(plain))
        if tar.returncode:
            raise LabError(f"{self.path} cannot be unpacked: tar has ended with status {tar.returncode}")

    def _use_own_images(self, folder: Path) -> None:
        """This machine's images of the same names may have been built from other packages."""
        for name in TwinState(folder).names():
            spec = NodePaths(folder / "nodes" / name).spec
            identity = read_json(spec)
            identity["images"] = [str(self.lab.kept / IMAGES / Path(one).name) for one in identity["images"]]
            write_json(spec, identity)

    def _key_and_context(self, base_key: str) -> tuple[bytes, bytes]:
        return sha256(os.fsencode(self.secret)).digest(), f"{self.lab.testbed_id} {base_key}".encode()


def _stream(pipe: IO[bytes] | None) -> IO[bytes]:
    if pipe is None:
        raise LabError("tar has no pipe")
    return pipe
