# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Let Ansible's programs use Python's bytecode cache for this collection, during `make test`.

By itself, Ansible compiles each file of a collection anew in every process, and the tests start hundreds.
Python runs this file at its start if the folder is on PYTHONPATH. `make test-all` also tests without it.
This relies on the internals of the version of ansible-core in requirements/run.txt.
"""

import sys
from importlib.machinery import SourceFileLoader


def use_bytecode_cache():
    from ansible.utils.collection_loader._collection_finder import _AnsibleCollectionLoader

    compile_source = _AnsibleCollectionLoader.get_code

    def get_code(loader, name):
        path = loader.get_filename(name)
        if name.startswith("ansible_collections.foundation.testbed.") and path.endswith(".py"):
            return SourceFileLoader(name, path).get_code(name)
        return compile_source(loader, name)

    _AnsibleCollectionLoader.get_code = get_code


if sys.argv[0].startswith(f"{sys.prefix}/bin/ansible"):
    use_bytecode_cache()
