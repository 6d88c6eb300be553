# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find shell syntax in a command that runs without a shell. Pure.

Such a command often succeeds and does nothing: `rm -rf /data/*` erases no file, and `echo ... | psql`
only prints. Quoted characters are taken as meant for the program, and so are the patterns of `find`
and the query of a URL.
"""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Iterator, Sequence
from pathlib import PurePosixPath
from typing import NamedTuple

from .commands import Written

JINJA = re.compile(r"\{\{.*?\}\}|\{%.*?%\}", re.DOTALL)
QUOTED = re.compile(r"""\\.|'[^']*'|"(?:\\.|[^"\\])*\"""", re.DOTALL)
WORD = re.compile(rf"""(?:{QUOTED.pattern}|[^\s\\'"])+""", re.DOTALL)
OPERATOR = re.compile(r"&&|\|\||\d?>>|\d?>(?:&\d)?|[|&;<]")
PATTERN = re.compile(r"[*?]|(?<=/)[^/\[\]]*(\[[^\]]+\])")
BRACES = re.compile(r"(?<!\$)\{[^{}:]*,[^{}:]*\}")
SUBSTITUTION = re.compile(r"\$\(|`|\$\{[^}]*\}|\$[A-Za-z_]\w*")
PLAIN_VARIABLE = re.compile(r"\$\w+|\$\{\w+\}")
ASSIGNMENT = re.compile(r"[A-Za-z_]\w*=")
SHELLS = {"sh", "ash", "bash", "dash", "ksh", "zsh", "su", "runuser", "flock"}
PATTERN_OPTIONS = {"-name", "-iname", "-path", "-ipath", "-regex", "-wholename"}
# A longer command is not repeated in the advice.
MAX_SHOWN = 80

NOT_EXPANDED = "is not expanded"
ONLY_AN_ARGUMENT = "is only an argument"


class _Inert(NamedTuple):
    """A piece of a command that only a shell would act on, and what happens to it instead."""

    text: str
    outcome: str


def shell_warning(line: Written | None, expands_variables: bool = False) -> str:
    """Return the warning about a command whose text gets no shell; empty if all of it acts.

    With `expands_variables`, `$NAME` and `~` in text are replaced even without a shell.
    """
    if isinstance(line, str):
        problem = next(_problems_of_text(line, expands_variables), None)
        script = line.strip()
    elif isinstance(line, list):
        problem = next(_problems_of_list(line), None)
        script = " ".join(word if _acts_in_a_shell(word) else shlex.quote(word) for word in line)
    else:
        return ""
    if not problem:
        return ""
    warning = f"`{problem.text}` {problem.outcome}, as this runs without a shell"
    if BRACES.fullmatch(problem.text):  # /bin/sh does not expand braces either
        return f"{warning}; write each word out"
    return f"{warning}; write {{shell: {_in_yaml(script)}}}"


def _problems_of_text(text: str, expands_variables: bool) -> Iterator[_Inert]:
    text = JINJA.sub("_", text).strip()
    words = WORD.findall(text)
    if words and (assignment := ASSIGNMENT.match(words[0])):
        yield _Inert(assignment[0], "sets no variable")
    for place, word in enumerate(words):
        if not _is_for_the_program(word, words[:place]):
            yield from _problems_of_word(word, expands_variables)
    if "\n" in QUOTED.sub("_", text):
        yield _Inert("\\n", "starts no new command")


def _is_for_the_program(word: str, before: Sequence[str]) -> bool:
    """Return whether the program is known to read a word's special characters itself."""
    if word == ";":
        return "-exec" in before or "-execdir" in before
    previous = before[-1] if before else ""
    follows_a_shell = any(PurePosixPath(earlier).name in SHELLS for earlier in before)
    is_script = follows_a_shell and re.fullmatch(r"-[a-z]*c", previous) and QUOTED.fullmatch(word)
    return bool(is_script) or previous in PATTERN_OPTIONS


def _problems_of_word(word: str, expands_variables: bool) -> Iterator[_Inert]:
    bare = QUOTED.sub("_", word)
    if "://" in bare:
        bare = re.sub(r"[?*\[]|&(?=\w)", "_", bare)
    if operator := OPERATOR.search(bare):
        yield _Inert(operator[0], ONLY_AN_ARGUMENT)
    if bare.startswith("#"):
        yield _Inert("#", "starts no comment")
    for substitution in SUBSTITUTION.findall(QUOTED.sub(_double_quoted, word)):
        if not (expands_variables and PLAIN_VARIABLE.fullmatch(substitution)):
            yield _Inert(substitution, NOT_EXPANDED)
    if braces := BRACES.search(bare):
        yield _Inert(braces[0], NOT_EXPANDED)
    if pattern := PATTERN.search(bare):
        yield _Inert(pattern[1] or pattern[0], NOT_EXPANDED)
    if re.match(r"~(/|$)", bare) and not expands_variables:
        yield _Inert("~", NOT_EXPANDED)


def _double_quoted(quotation: re.Match[str]) -> str:
    """Return the part of a quotation in which a shell would substitute."""
    return re.sub(r"\\.", " ", quotation[0]) if quotation[0].startswith('"') else " "


def _problems_of_list(arguments: Sequence[str]) -> Iterator[_Inert]:
    for place, argument in enumerate(arguments):
        if _acts_in_a_shell(argument) and not _is_for_the_program(argument, arguments[:place]):
            yield (
                _Inert(argument, ONLY_AN_ARGUMENT)
                if OPERATOR.fullmatch(argument)
                else _Inert("*", NOT_EXPANDED)
            )


def _acts_in_a_shell(argument: str) -> bool:
    """Return whether an item of a list is an operator or a path with `*`; nothing else is a clear sign."""
    return bool(
        OPERATOR.fullmatch(argument) or re.fullmatch(r"/[\w./*-]*\*[\w./-]*", JINJA.sub("_", argument))
    )


def _in_yaml(script: str) -> str:
    """Return a script as it must be written between the braces of a YAML mapping."""
    if len(script) > MAX_SHOWN or not script.isprintable():
        return "..."
    is_plain = re.fullmatch(r"[\w/][^,\[\]{}#:?]*", script)
    return script if is_plain else json.dumps(script, ensure_ascii=False)
