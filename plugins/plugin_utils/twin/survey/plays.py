# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Follow a user's playbooks through their imports and roles, without running anything."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import islice
from pathlib import Path
from typing import Any

from .files import MAX_FILES, Files, files_below, is_file, is_folder
from .releases import DEFAULT_RELEASE, Release
from .variables import UNKNOWN, Variables

MAX_TASKS = 20000
MAX_DEPTH = 30
MAX_ITEMS = 1000
SUFFIXES = (".yml", ".yaml", ".json", "")
YAML_FOLDERS_OF_ROLES = ("defaults", "vars", "meta", "tasks", "handlers")
KEYWORDS = frozenset({
    "action", "any_errors_fatal", "args", "async", "become", "become_exe", "become_flags", "become_method",
    "become_user", "changed_when", "check_mode", "collections", "connection", "debugger", "delay",
    "delegate_facts", "delegate_to", "diff", "environment", "failed_when", "ignore_errors",
    "ignore_unreachable", "listen", "local_action", "loop", "loop_control", "module_defaults", "name",
    "no_log", "notify", "poll", "port", "register", "remote_user", "retries", "run_once", "static", "sudo",
    "sudo_user", "tags", "throttle", "timeout", "until", "vars", "when",
})  # fmt: skip
_BUILT_IN = re.compile(r"^ansible\.(builtin|legacy)\.")
_IN_COLLECTION = re.compile(r"(\w+)\.(\w+)\.(\w+(?:\.\w+)*?)(?:\.ya?ml)?")
_OWN_DEFAULT = re.compile(r"\{\{\s*(\w+)\s*\|\s*((?:default|d)\([^()|]*\))\s*\}\}")
_PAIR = re.compile(r"""(?<!\S)(\w+)=("[^"]*"|'[^']*'|(?:\{\{.*?\}\}|\S)+)""")


@dataclass(frozen=True)
class Task:
    """A task at its `place`, such as `site.yml:12`. `conditions` include those of its blocks and roles.

    `module` is without `ansible.builtin`. Arguments in the form of one line are also under the key `line`.
    """

    module: str
    arguments: Mapping[str, Any]
    place: str = ""
    conditions: Sequence[Any] = ()
    loop: Any = None
    remote_user: Any = None
    may_fail: bool = False
    """Whether the play goes on after it fails, as with `ignore_errors` or `rescue`."""
    is_delegated: bool = False
    is_handler: bool = False
    role: str = ""
    """The name of the role that it is part of, if any."""
    keywords: Mapping[str, Any] = field(default_factory=dict)
    """Its keys besides the module, such as `vars` and `with_items`."""
    delegate_to: Any = None
    """As the task, or else its block or role, has it."""
    loop_variable: str = "item"

    @property
    def short_module(self) -> str:
        """The module's name without its collection."""
        return self.module.rpartition(".")[2]

    def variables_by_item(self, variables: Variables, template: str) -> list[Variables]:
        """Return the variables that a template of the task sees, once for each item of a loop that it uses.

        Inner lists are flattened, as `with_items` does.
        """
        uses_item = re.search(rf"\b{re.escape(self.loop_variable)}\b", template)
        loop = variables.resolve(self.loop) if uses_item else None
        items = [item for entry in loop for item in _as_list(entry)] if isinstance(loop, list) else [UNKNOWN]
        return [variables.with_value(self.loop_variable, item) for item in items[:MAX_ITEMS]]


@dataclass(eq=False)
class Play:
    """A play with all that it includes. `texts` has the templates and files that it may install, by name."""

    hosts: Any
    remote_user: Any = None
    tasks: list[Task] = field(default_factory=list)
    defaults: dict[str, Any] = field(default_factory=dict)
    variables: dict[str, Any] = field(default_factory=dict)
    texts: dict[str, str] = field(default_factory=dict)
    roles: dict[str, bool] = field(default_factory=dict)
    """Whether each role was found."""
    roles_off_path: dict[str, str] = field(default_factory=dict)
    """The folder of each role that the repository has where Ansible does not look."""
    prompts: list[str] = field(default_factory=list)
    """The variables that it asks for, and that have no default."""
    absent_files: dict[str, str] = field(default_factory=dict)
    """The place that names each file that it needs, and that the repository lacks."""
    collections: list[str] = field(default_factory=list)
    """Those in which it finds roles by their short names."""
    gathers_facts: bool = True


@dataclass(frozen=True)
class _Scope:
    """Where a list of tasks stands: the `folders` in which its files are searched, and what includes it."""

    play: Play
    folders: Sequence[Path]
    conditions: Sequence[Any] = ()
    including: Sequence[Path] = ()
    may_fail: bool = False
    is_handler: bool = False
    role: str = ""
    delegate_to: Any = None

    def under(self, entry: Mapping[str, Any]) -> _Scope:
        conditions = [*self.conditions, *_as_list(entry.get("when"))]
        never_fails = entry.get("failed_when") is False
        may_fail = self.may_fail or never_fails or bool(entry.get("ignore_errors") or entry.get("rescue"))
        delegate_to = entry.get("delegate_to", self.delegate_to)
        return replace(self, conditions=conditions, may_fail=may_fail, delegate_to=delegate_to)


class PlayReader:
    """Reads playbooks into `plays`. What it cannot follow, it leaves out: Ansible judges the playbooks.

    It raises InputError if a file that Ansible would load for them is a YAML bomb.
    """

    def __init__(
        self,
        files: Files,
        roles_path: Sequence[Path],
        collections_path: Sequence[Path] = (),
        release: Release = DEFAULT_RELEASE,
    ):
        self.plays: list[Play] = []
        self.unread: list[str] = []
        """The playbooks that it has not found, or that a vault hides."""
        self._files = files
        self._roles_path = roles_path
        self._collections_path = collections_path
        self._facts = release.facts
        self._task_count = 0
        self._playbook_folder = files.folder

    def read_named(self, name: str, folder: Path, including: Sequence[Path] = ()) -> None:
        """Add the plays of a playbook that is named by its collection, or else by its path from a folder."""
        path = self._playbook_in_collection(name) or _find(name, [folder])
        if path:
            self.read_playbook(path, including)
        if not (path and isinstance(self._files.data(path), list)):
            self.unread.append(name.replace(UNKNOWN, "…"))

    def _playbook_in_collection(self, name: str) -> Path | None:
        match = _IN_COLLECTION.fullmatch(name)
        if not match:
            return None
        namespace, collection, inner = match.groups()
        folders = [place / namespace / collection / "playbooks" for place in self._collections_path]
        return _find(inner.replace(".", "/"), folders)

    def read_playbook(self, path: Path, including: Sequence[Path] = ()) -> None:
        """Add the plays of a playbook and of those that it imports."""
        if path in including or len(including) > MAX_DEPTH:
            return
        self._files.bombs.check_folders(path.parent)
        for entry in _mappings(self._files.data(path)):
            keys = {_BUILT_IN.sub("", str(key)): value for key, value in entry.items()}
            if imported := keys.get("import_playbook") or keys.get("include"):
                name = Variables({"playbook_dir": "."}).render(str(imported)).strip().partition(" ")[0]
                self.read_named(name, path.parent, [*including, path])
            elif "hosts" in entry:
                self._playbook_folder = path.parent
                self._read_play(entry, path)

    def _read_play(self, entry: Mapping[str, Any], path: Path) -> None:
        play = Play(entry["hosts"], entry.get("remote_user") or entry.get("user"))
        play.collections = [*self._collections_around(path), *map(str, _as_list(entry.get("collections")))]
        play.gathers_facts = entry.get("gather_facts") not in (False, "false", "no")
        self.plays.append(play)
        scope = _Scope(play, [path.parent])
        for variables in _mappings(_as_list(entry.get("vars"))):
            play.variables |= _named(variables)
        prompts = _mappings(entry.get("vars_prompt"))
        play.prompts = [str(prompt.get("name")) for prompt in prompts if "default" not in prompt]
        for name in _as_list(entry.get("vars_files")):
            found = self._included(name, scope, "vars")
            play.variables |= self._variables_in(found)
            if not found:
                self._note_absent(name, f"{self._files.name(path)}:{getattr(entry, 'line', 0)}", scope)
        self._read_tasks(entry.get("pre_tasks"), path, scope)
        for role in _as_list(entry.get("roles")):
            self._read_listed_role(role, scope)
        for key in ("tasks", "post_tasks"):
            self._read_tasks(entry.get(key), path, scope)
        self._read_tasks(entry.get("handlers"), path, replace(scope, is_handler=True))

    def _collections_around(self, path: Path) -> Iterator[str]:
        """Yield the collection that a playbook is part of, if any."""
        for place in self._collections_path:
            for folder in place.glob("*/*/playbooks"):
                if path.is_relative_to(folder.resolve()):
                    yield f"{folder.parts[-3]}.{folder.parts[-2]}"

    def _read_listed_role(self, entry: Any, scope: _Scope) -> None:
        if not isinstance(entry, dict):
            entry = {"role": entry}
        parameters = {key: value for key, value in entry.items() if key not in KEYWORDS and key != "role"}
        self._read_role(entry.get("role") or entry.get("name"), scope.under(entry))
        scope.play.variables |= _named(entry.get("vars")) | _named(parameters)

    def _read_role(self, given: Any, scope: _Scope, tasks_from: Any = "main") -> None:
        play = scope.play
        if isinstance(given, dict):  # include_role also takes an entry like those under `roles`
            given = given.get("role") or given.get("name")
        name = self._known(play).render(str(given))
        if not isinstance(given, (str, int)) or UNKNOWN in name:
            return
        folder = self._find_role(name, scope) or self._find_role_off_path(name, play)
        is_new = name not in play.roles
        play.roles[name] = folder is not None
        if folder is None:
            return
        inner = replace(scope, folders=[folder, self._playbook_folder], role=name)
        if is_new:
            self._files.bombs.check_folders(folder, YAML_FOLDERS_OF_ROLES)
            play.defaults |= self._role_variables(folder / "defaults")
            play.variables |= self._role_variables(folder / "vars")
            play.texts |= self._files.texts_below(folder / "templates")
            play.texts |= self._files.texts_below(folder / "files")
            meta = _named(self._data_of(_find("main", [folder / "meta"])))
            for dependency in _as_list(meta.get("dependencies")):
                self._read_listed_role(dependency, inner)
        self._read_task_file(_find(str(tasks_from), [folder / "tasks"]), inner)
        if is_new:
            self._read_task_file(_find("main", [folder / "handlers"]), replace(inner, is_handler=True))

    def _find_role(self, name: str, scope: _Scope) -> Path | None:
        beside = self._playbook_folder
        folders = [beside / "roles", *self._roles_path, scope.folders[0].parent, beside]
        places = []
        for full_name in (name, *(f"{collection}.{name}" for collection in scope.play.collections)):
            if re.fullmatch(r"\w+\.\w+\.\w+", full_name):
                namespace, collection, role = full_name.split(".")
                places += [
                    place / namespace / collection / "roles" / role for place in self._collections_path
                ]
        places += [folder / name for folder in folders]
        return next((place.resolve() for place in places if is_folder(place)), None)

    def _find_role_off_path(self, name: str, play: Play) -> Path | None:
        """Look in the repository's own `roles`, which a wrapper around Ansible may add to its path."""
        folder = self._files.folder / "roles"
        if not is_folder(folder / name):
            return None
        play.roles_off_path[name] = self._files.name(folder)
        return (folder / name).resolve()

    def _role_variables(self, folder: Path) -> dict[str, Any]:
        variables = self._variables_in(_find("main", [folder]))
        for path in files_below(folder / "main"):
            variables |= self._variables_in(path)
        return variables

    def _variables_in(self, path: Path | None) -> dict[str, Any]:
        return _named(self._data_of(path))

    def _data_of(self, path: Path | None) -> Any:
        return self._files.data(path) if path else None

    def _read_task_file(self, path: Path | None, scope: _Scope) -> None:
        if path and path not in scope.including and len(scope.including) <= MAX_DEPTH:
            inner = replace(scope, including=[*scope.including, path])
            self._read_tasks(self._files.data(path), path, inner)

    def _read_tasks(self, entries: Any, path: Path, scope: _Scope) -> None:
        for entry in _mappings(entries):
            self._task_count += 1
            if self._task_count > MAX_TASKS:
                self._files.is_cut_short = True
                return
            inner = scope.under(entry)
            if "block" in entry:
                for key in ("block", "always"):
                    self._read_tasks(entry.get(key), path, inner)
                if "rescue" in entry:  # it hardly ever runs, but Ansible loads its files
                    aside = Play(None, collections=scope.play.collections)
                    self._read_tasks(entry["rescue"], path, replace(inner, play=aside))
            elif task := parse_task(entry, self._files.name(path), inner.conditions):
                placed = replace(task, may_fail=inner.may_fail, is_handler=inner.is_handler, role=inner.role)
                scope.play.tasks.append(replace(placed, delegate_to=inner.delegate_to))
                self._follow(task, path, inner)

    def _follow(self, task: Task, path: Path, scope: _Scope) -> None:
        """Read the files that a task names."""
        arguments = task.arguments
        file = arguments.get("file") or _PAIR.sub("", str(arguments.get("line", ""))).strip()
        if task.module in ("include", "include_tasks", "import_tasks"):
            found = self._included(file, scope, "tasks", path.parent, task.loop)
            self._read_task_file(found, scope)
            if not found:
                self._note_absent(file, task.place, scope)
        elif task.module in ("include_role", "import_role"):
            name = arguments.get("name")
            for variables in task.variables_by_item(self._known(scope.play), str(name)):
                self._read_role(variables.resolve(name), scope, arguments.get("tasks_from", "main"))
        elif task.module == "include_vars":
            found = self._included(file, scope, "vars", path.parent, task.loop)
            if not any(map(Variables({}, self._facts).rules_out, scope.conditions)):
                scope.play.variables |= self._variables_in(found)
            if not found:
                self._note_absent(file, task.place, scope)
        elif task.module == "set_fact" and not scope.conditions:
            scope.play.defaults = _defaults_in(arguments) | scope.play.defaults
        elif task.module in ("template", "copy"):
            subfolder = "templates" if task.module == "template" else "files"
            if found := self._included(arguments.get("src", ""), scope, subfolder, path.parent):
                scope.play.texts[self._files.name(found)] = self._files.text(found)
            elif task.module == "template":  # what is copied may be built or fetched first
                self._note_absent(arguments.get("src"), task.place, scope)

    def _known(self, play: Play, **special: str) -> Variables:
        return Variables(play.defaults | play.variables, self._facts | special)

    def _note_absent(self, name: Any, place: str, scope: _Scope) -> None:
        """Note a file that is always needed. Ansible searches more folders, so none may have its name."""
        is_literal = isinstance(name, str) and re.fullmatch(r"[\w./-]+", name)
        is_needed = not scope.conditions and not scope.may_fail
        if is_literal and is_needed and Path(name).name not in self._file_names:
            scope.play.absent_files.setdefault(name, place)

    @cached_property
    def _file_names(self) -> set[str]:
        return {path.name for path in islice(files_below(self._files.folder), MAX_FILES)}

    def _included(
        self, given: Any, scope: _Scope, subfolder: str, beside: Path | None = None, loop: Any = None
    ) -> Path | None:
        """Return the first file that exists of those that are `given`, or in the `loop`."""
        known = self._known(
            scope.play, playbook_dir=str(self._playbook_folder), role_path=str(scope.folders[0])
        )
        names = _as_list(loop) if "item" in str(given) and loop else _as_list(given)
        folders = [place for folder in scope.folders for place in (folder / subfolder, folder)]
        found = (_find(known.render(str(name)), [beside, *folders] if beside else folders) for name in names)
        return next(filter(None, found), None)


def parse_task(entry: Mapping[Any, Any], file: str, conditions: Sequence[Any] = ()) -> Task | None:
    """Return the task that a mapping describes; None if it names no module. Pure."""
    keys = _named(entry)
    loops = [key for key in keys if key == "loop" or key.startswith("with_")]
    given: Any
    if action := keys.get("action") or keys.get("local_action"):
        if isinstance(action, dict):
            module, given = str(action.get("module", "")), action
        else:
            module, _, given = str(action).strip().partition(" ")
    else:
        module = next((key for key in keys if key not in KEYWORDS and key not in loops), "")
        given = keys.get(module)
    if not module:
        return None
    if isinstance(given, str):
        given = {**{key: value.strip("\"'") for key, value in _PAIR.findall(given)}, "line": given}
    return Task(
        _BUILT_IN.sub("", module),
        _named(keys.get("args")) | _named(given),
        f"{file}:{getattr(entry, 'line', 0)}",
        conditions,
        keys[loops[0]] if loops else None,
        keys.get("remote_user"),
        keywords={key: value for key, value in keys.items() if key != module},
        is_delegated=any(key in keys for key in ("delegate_to", "local_action", "connection")),
        loop_variable=str(_named(keys.get("loop_control")).get("loop_var", "item")),
    )


def _defaults_in(facts: Mapping[str, Any]) -> dict[str, str]:
    """Return the defaults that `set_fact` gives in the form `size: "{{ size | default(3) }}"`."""
    defaults = {}
    for name, value in facts.items():
        match = _OWN_DEFAULT.fullmatch(value) if isinstance(value, str) else None
        if match and match[1] == name:
            defaults[name] = f"{{{{ _never_defined | {match[2]} }}}}"
    return defaults


def _find(name: str, folders: Iterable[Path]) -> Path | None:
    paths = (folder / f"{name}{suffix}" for folder in folders for suffix in ("", *SUFFIXES))
    return next((path.resolve() for path in paths if is_file(path)), None) if name else None


def _as_list(value: Any) -> list[Any]:
    if value is None:
        return []
    return value if isinstance(value, list) else [value]


def _mappings(value: Any) -> list[dict[Any, Any]]:
    return [entry for entry in value if isinstance(entry, dict)] if isinstance(value, list) else []


def _named(value: Any) -> dict[str, Any]:
    """Return the entries of a mapping whose keys are names; nothing for any other value."""
    entries = value.items() if isinstance(value, dict) else ()
    return {key: inner for key, inner in entries if isinstance(key, str)}
