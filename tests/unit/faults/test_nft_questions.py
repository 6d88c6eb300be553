# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Small questions about nftables start no command."""

from __future__ import annotations

import random
import struct
from subprocess import CompletedProcess

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.packets import netlink, nft


@pytest.mark.parametrize("seed", range(20))
def test_messages_are_read_back_as_they_were_written(seed):
    dice = random.Random(seed)
    names = ["t" * dice.randint(1, 40) for _ in range(dice.randint(0, 8))]
    data = b"".join(netlink.message(0xA00, 2, netlink.text(1, name)) for name in names)
    read = [netlink.attributes(body)[1] for _kind, body in netlink.answers_in(data)]
    assert read == [f"{name}\0".encode() for name in names]


@pytest.mark.parametrize(("kind", "flags", "error"), [(2, 0, -1), (3, 0, -1), (3, 0x10, 0)])
def test_a_refused_or_disturbed_listing_is_an_error(kind, flags, error):
    with pytest.raises(OSError, match=r"not permitted|temporarily"):
        list(netlink.answers_in(struct.pack("=IHHIIi", 20, kind, flags, 1, 0, error)))


def test_nft_lists_the_tables_if_the_kernel_does_not(monkeypatch):
    def refuse(_family):
        raise BlockingIOError

    monkeypatch.setattr(netlink, "table_names", refuse)
    monkeypatch.setattr(nft, "_parts", lambda *_words: [{"table": {"name": nft.SAMPLE}}])
    assert nft.tables("inet") == [nft.SAMPLE]


def test_only_a_script_that_was_accepted_is_not_checked_again(monkeypatch):
    statuses = [1, 0]
    monkeypatch.setattr(nft, "_ACCEPTED", set())
    monkeypatch.setattr(nft.shutil, "which", str)
    monkeypatch.setattr(nft, "nft", lambda *_words, stdin: CompletedProcess([], statuses.pop(0), "", "no"))
    assert [len(nft.refusals("script")) for _ in range(3)] == [1, 0, 0]
