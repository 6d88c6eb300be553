# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Fetch the images that `image.from` names, and build the layers that make hosts of them."""

from __future__ import annotations

import contextlib
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from ....module_utils.lab.command import LabError
from ....module_utils.lab.image import BASE_PACKAGES, ImageStore, Recipe, layer_recipe, recipe
from ....module_utils.lab.image_layer import WITHOUT_NETWORK, Layer
from ....module_utils.lab.root_files import read_below
from ....module_utils.linux.dpkg import STATUS, installed_packages, package_name
from ....module_utils.mistake import Mistake
from ....module_utils.words import listed
from ...cluster.twin_hosts import TwinLab
from ...images.origin import INDEXES, find_host_image
from ...images.store import Store
from ...inputs.printable import printable
from ...inputs.validation import InputError, Source
from ...manual import HOST_IMAGES
from ..authorities import bundle_with, listed_authorities
from ..downloads import DownloadRules, entry_for
from ..handshakes import Obstacle, describe_obstacles
from ..inventory import SiteInventory
from ..outside_hosts import kind_of
from ..proxy import Incident
from ..refusals import Cause, Refusal, hosts_to_open
from ..stand_in_server.authority import create_authority
from ..way_out import proxy_of, rules_of
from . import completing, content
from .closed_network import closed_network

FOR_APT = ("packages", "debs", "sources")
SERVER_BASE = (*BASE_PACKAGES, "passwd", "sed", "util-linux")
"""What the base of a Debian node has, and what a small image may have lost."""
PLATFORM = "linux"
STEPS_VERSION = 3
"""Increase this when the steps in `completing` change the resulting file system."""

ImageKeys = Mapping[str, Any]
"""The key `image` of a host, with those of its groups and of the cluster."""


@dataclass(frozen=True)
class _Stack:
    """The root of a user's image, and the recipes on it. Without apt, there is no `base`."""

    root: Path
    base: Recipe | None
    top: Recipe


class HostImages:
    """The images of one twin's hosts.

    An image stays in the store as it was fetched. With apt, it gets a base with systemd, sshd and Python,
    and a layer with a server's tools and the user's packages. Without apt, it gets only a layer of settings.
    The layers are cached like those of any node. Every method raises InputError, LabError or OSError.
    """

    def __init__(
        self,
        lab: TwinLab,
        store: Store,
        state_dir: Path,
        show: Callable[[str], None],
        warn: Callable[[str], None],
    ):
        self.has_built = False
        self._lab = lab
        self._is_vm = lab.cluster.provider == "vm"
        self._store = store
        self._state_dir = state_dir
        self._layers = ImageStore(store.folder, Path(tempfile.gettempdir()))  # only root can enter it
        self._show = show
        self._warn = warn
        self._roots: dict[str, Path] = {}

    def find(self, image: ImageKeys, packages: Sequence[str]) -> list[Path]:
        """Return the folders that a host would get, topmost first; none if the image is not in the store."""
        with self._as_input_error(image["from"]):
            fetched = self._store.cached(find_host_image(image["from"]), PLATFORM)
        root = self._store.unpacked / fetched.id if fetched else None
        return self._folders(self._stack(root, image, packages)) if root and root.exists() else []

    def ensure(self, image: ImageKeys, packages: Sequence[str], inventory: SiteInventory) -> list[Path]:
        """Return the folders of a host, topmost first, once they exist."""
        name = image["from"]
        if name not in self._roots:
            self._roots[name] = self._fetch(name)
            if closed := self._closed_hosts(self._roots[name], inventory):
                self._warn(f"The repositories of {name} are closed. {self._how_to_open(closed, inventory)}")
            if not (content.has_apt(self._roots[name]) or content.applies_kernel_settings(self._roots[name])):
                self._warn(
                    f"{name} lacks systemd-sysctl, so its hosts lose their kernel settings at each boot. "
                    "Red Hat's family has it in the package systemd-udev."
                )
        stack = self._stack(self._roots[name], image, packages)
        if stack.base is None:
            self._require_usable(name, stack.root, image)
            self._build(stack.top, [stack.root], WITHOUT_NETWORK, completing.take_as_it_is)
        elif self._layers.missing(stack.base) or self._layers.missing(stack.top):
            self._show(f"image     {name} gets what a server needs; this takes a few minutes, once")
            with self._network(name, stack.root, inventory) as options:
                self._complete(name, stack.root, stack.base, options)
                self._add_tools(stack.top, [self._layers.path(stack.base), stack.root], packages, options)
            self._warn_of_lacking(name, self._layers.path(stack.top), [*SERVER_BASE, *packages])
        return self._folders(stack)

    def _stack(self, root: Path, image: ImageKeys, packages: Sequence[str]) -> _Stack:
        """Return the recipes on a root, whose folder is named after its checksum."""
        base = recipe(SERVER_BASE, root.name, "")
        base["steps"] = STEPS_VERSION
        if not content.has_apt(root):
            files = {"files": image.get("files", {})}
            return _Stack(root, None, layer_recipe(base, [], files, is_server=True))
        listed_only = DownloadRules([], list(self._lab.site.twin.open_hosts.values()), (), ())
        # Once more of its repositories are open, the image can get more.
        base["sources"] = [source.host for source in content.repositories(root) if listed_only.opens(source)]
        return _Stack(root, base, layer_recipe(base, packages, image, is_server=True))

    def _folders(self, stack: _Stack) -> list[Path]:
        return [*(self._layers.path(wanted) for wanted in (stack.top, stack.base) if wanted), stack.root]

    def _fetch(self, name: str) -> Path:
        with self._as_input_error(name):
            fetched = self._store.fetch(find_host_image(name), PLATFORM)
            self._store.unpack(fetched)
        return self._store.unpacked / fetched.id

    def _require_usable(self, name: str, root: Path, image: ImageKeys) -> None:
        if missing := content.missing_parts(root, self._is_vm):
            advice = f"see {HOST_IMAGES}"
            if any((root / index).is_file() for index in INDEXES):
                advice = "for a saved image, write docker-archive:FILE or oci-archive:FILE"
            raise self._refused(name, f"it has no apt, and lacks {listed(missing)}; {advice}")
        if keys := [f"image.{key}" for key in FOR_APT if image.get(key)]:
            raise self._refused(name, f"it has no apt for {listed(keys)}; install them in the image")

    def _complete(self, name: str, root: Path, base: Recipe, options: Sequence[str]) -> None:
        def build(layer: Layer, wanted: Recipe) -> None:
            completing.complete_with_apt(layer, wanted["packages"])
            with layer.mounted() as completed:
                if missing := content.missing_parts(completed, self._is_vm):
                    raise LabError(f"its open repositories have no {listed(missing)}")

        self._build(base, [root], options, build)

    def _add_tools(
        self, top: Recipe, below: Sequence[Path], packages: Sequence[str], options: Sequence[str]
    ) -> None:
        self._build(
            top, below, options, lambda layer, wanted: completing.add_with_apt(layer, wanted, packages)
        )

    def _warn_of_lacking(self, name: str, top: Path, packages: Sequence[str]) -> None:
        installed = installed_packages(read_below(top, STATUS))
        if installed and (lacking := sorted(set(map(package_name, packages)) - installed)):
            self._warn(f"The hosts from {name} lack {listed(lacking)}, which no open repository has.")

    def _build(
        self,
        wanted: Recipe,
        below: Sequence[Path],
        options: Sequence[str],
        build: Callable[[Layer, Recipe], None],
    ) -> None:
        if self._layers.ensure(wanted, lambda target: build(Layer(target, below, options), wanted)):
            self.has_built = True

    @contextlib.contextmanager
    def _network(self, name: str, root: Path, inventory: SiteInventory) -> Iterator[list[str]]:
        """Yield the options for a build with the twin's downloads; its failure names what was closed."""
        closed = self._closed_hosts(root, inventory)
        obstacles: dict[str, Obstacle] = {}

        def note(incident: Incident) -> None:
            if incident.cause is Cause.IN_SITE:
                obstacles[incident.entry] = Obstacle(incident.cause)
            elif incident.cause is Cause.UNVERIFIED:
                obstacles[incident.entry] = Obstacle(incident.cause, incident.detail)

        # The twin does not exist yet, so the build gets an authority of its own.
        own_root, issuer = create_authority("a build")
        proxy = proxy_of(self._lab, inventory, self._state_dir, lambda: issuer, closed.append)
        proxy = replace(proxy, on_incident=note)
        bundle = bundle_with([own_root, *listed_authorities(self._lab)])
        sources = [*content.repositories(root), *proxy.rules.sources]
        listed_hosts = [rule.partition(":")[0] for rule in proxy.rules.allowed if "*" not in rule]
        names = [*(source.host for source in sources), *listed_hosts]
        try:
            with closed_network(proxy, names, bundle) as options:
                yield options
        except LabError as error:
            reason = printable(getattr(error, "output", error), 1000)
            advice = [self._how_to_open(closed, inventory)] if closed else []
            advice += describe_obstacles(obstacles, self._lab.file)
            raise self._refused(name, " ".join([f"{reason}.", *advice])) from None

    def _closed_hosts(self, root: Path, inventory: SiteInventory) -> list[str]:
        rules = rules_of(self._lab, inventory)
        closed = (source for source in content.repositories(root) if not rules.opens(source))
        return [entry_for(source.host, source.port) for source in closed]

    def _how_to_open(self, hosts: Sequence[str], inventory: SiteInventory) -> str:
        own_names = rules_of(self._lab, inventory).original_names
        refusals = [
            Refusal(host, kind_of(host), host.partition(":")[0] in own_names) for host in dict.fromkeys(hosts)
        ]
        sentences = []
        if kept_closed := [refusal.host for refusal in refusals if not refusal.can_be_offered]:
            names = printable(listed(kept_closed), 1000)
            sentences.append(f"A twin should not reach {names}, so install such packages in the image.")
        if names := printable(", ".join(hosts_to_open(refusals)), 1000):
            which = "the others" if kept_closed else "them"
            sentences.append(f"To open {which}, add to twin.downloads in {self._lab.file}: {names}")
        return " ".join(sentences)

    @contextlib.contextmanager
    def _as_input_error(self, name: str) -> Iterator[None]:
        try:
            yield
        except (OSError, ValueError) as error:
            raise self._refused(name, printable(error, 600)) from None

    def _refused(self, name: str, reason: str) -> InputError:
        return Source(self._lab.file).refused(Mistake("image.from", f"{name} cannot be a host: {reason}"))
