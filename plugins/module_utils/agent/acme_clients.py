# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What some clients of ACME need besides an aged certificate, to renew it at once. A reset undoes this."""

from __future__ import annotations

import contextlib
import re
import shlex
import subprocess
from collections.abc import Sequence
from pathlib import Path

CERTBOT_FOLDER = Path("/etc/letsencrypt")
NO_RANDOM_SLEEP = "no-random-sleep-on-renew"
LEGO_PLACES = ("usr/bin/lego", "usr/local/*bin/lego", "opt/*/lego", "opt/*/bin/lego")
LEGO_OPTION = "--no-random-sleep"
WAKEFUL_LEGO = """#!/bin/sh
case " $* " in *" {option}"*) exec {real} "$@" ;; esac
for word; do
    shift
    set -- "$@" "$word"
    if [ "$word" = renew ]; then set -- "$@" {option}; fi
done
exec {real} "$@"
"""
_IN_CERTBOT_S_ARCHIVE = re.compile(r"(.+)/archive/[^/]+/cert\d+\.pem")
_NEXT_RENEWAL = re.compile(rb"(?m)^(Le_NextRenewTime=['\"]?)(\d+)")


def move_renewal(certificate: Path, earlier_s: int) -> None:
    """Move the time at which acme.sh renews a certificate. It reads that from its own file."""
    settings = certificate.with_suffix(".conf")
    if certificate.suffix == ".cer" and settings.is_file():
        text = settings.read_bytes()
        moved = _NEXT_RENEWAL.sub(lambda match: b"%b%d" % (match[1], int(match[2]) - earlier_s), text)
        settings.write_bytes(moved)


def keep_awake(paths: Sequence[str]) -> None:
    """Without a terminal, certbot and lego wait for up to eight minutes before they renew.

    A certbot in a container has its settings in the folder that has some of the certificates' `paths`.
    """
    archived = filter(None, map(_IN_CERTBOT_S_ARCHIVE.fullmatch, paths))
    for folder in {CERTBOT_FOLDER, *(Path(match[1]) for match in archived)}:
        if folder.is_dir():
            _keep_certbot_awake(folder / "cli.ini")
    for program in [program for pattern in LEGO_PLACES for program in Path("/").glob(pattern)]:
        with contextlib.suppress(OSError, subprocess.SubprocessError):  # its job then gets the time to sleep
            _keep_lego_awake(program.resolve())


def _keep_certbot_awake(settings: Path) -> None:
    with settings.open("a+", encoding="utf-8", errors="replace") as file:
        file.seek(0)
        if NO_RANDOM_SLEEP not in file.read():
            file.write(f"\n{NO_RANDOM_SLEEP} = true\n")


def _keep_lego_awake(program: Path) -> None:
    """Put a script in the program's place, as only an option ends its sleep."""
    with program.open("rb") as file:
        if file.read(4) != b"\x7fELF":
            return
    usage = subprocess.run([program, "renew", "--help"], capture_output=True, check=False, timeout=20).stdout
    if LEGO_OPTION.encode() in usage:
        real = program.rename(program.with_name(f"{program.name}-itself"))
        program.write_text(WAKEFUL_LEGO.format(real=shlex.quote(str(real)), option=LEGO_OPTION), "utf-8")
        program.chmod(0o755)
