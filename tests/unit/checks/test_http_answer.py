# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The parser of HTTP answers gives the same result however the bytes arrive."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.checks.http_answer import HttpAnswer
from hypothesis import given
from hypothesis import strategies as st

OK = b"HTTP/1.1 200 OK\r\n"
PARTS = [OK, b"HTTP/1.1 100\n", b"\r\n", b"Content-Length: ", b"Transfer-Encoding: chunked", b"0", b"3", b"-"]


def outcome(data, piece_bytes, closes=True, method="GET"):
    """Return the status of a whole answer, the type of its error, or None while more may come."""
    answer = HttpAnswer(method)
    pieces = [data[start : start + piece_bytes] for start in range(0, len(data), piece_bytes)]
    if closes:
        pieces.append(b"")
    try:
        return answer.status if any(map(answer.feed, pieces)) else None
    except EOFError:
        return EOFError
    except ValueError:
        return ValueError


@given(st.lists(st.binary(min_size=1, max_size=40), max_size=4), st.booleans(), st.integers(1, 50), st.data())
def test_an_answer_is_whole_with_its_last_byte_and_not_before(chunks, is_chunked, piece_bytes, data):
    body = b"".join(chunks)
    whole = OK + b"Content-Length: %d\r\n\r\n" % len(body) + body
    if is_chunked:
        body = b"".join(b"%x\r\n%s\r\n" % (len(chunk), chunk) for chunk in chunks)
        whole = OK + b"Transfer-Encoding: chunked\r\n\r\n" + body + b"0\r\n"
    assert outcome(whole, piece_bytes, closes=False) == 200
    assert outcome(whole[: data.draw(st.integers(0, len(whole) - 1))], piece_bytes) is EOFError


@given(st.lists(st.sampled_from(PARTS) | st.binary(max_size=5), max_size=12), st.integers(1, 9))
def test_the_size_of_the_pieces_makes_no_difference(parts, piece_bytes):
    data = OK + b"".join(parts)
    assert outcome(data, piece_bytes) == outcome(data, len(data))


@pytest.mark.parametrize("head", [b"x" * 2**17, b"A: b\r\n" * 200])
def test_an_endless_head_is_refused(head):
    assert outcome(OK + head, 4096, closes=False) is ValueError


def test_the_answer_to_head_has_no_body():
    assert outcome(OK + b"Content-Length: 9\r\n\r\n", 7, closes=False, method="HEAD") == 200
