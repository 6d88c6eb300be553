# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What was written against a release keeps working: nothing disappears from the public interface."""

from __future__ import annotations

import functools

from ansible_collections.foundation.testbed.tests.support import interface

present = functools.cache(interface.present)


def test_no_entry_of_the_listing_has_disappeared():
    """Bring the entry back. To rename it, keep the old name as an alias with a warning."""
    assert sorted(interface.listed() - present()) == []


def test_every_entry_is_in_the_listing():
    """`make docs` adds new entries."""
    assert sorted(present() - interface.listed()) == []


def test_the_steps_of_a_run_are_marked_as_internal():
    modules = (interface.ROOT / "plugins/modules").glob("*.py")
    steps = [text for path in modules if "run_module.folder" in (text := path.read_text())]
    assert steps and all(" (internal)\n" in text for text in steps)
