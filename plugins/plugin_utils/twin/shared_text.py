# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Choose the `contains` of a load: a text that all healthy answers share, and an error page hardly has. Pure.

Hosts are not trusted. The text has only letters, spaces and a few marks, so it is never a template.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

MIN_PAGES = 4
"""Fewer answers do not show what changes between requests."""
MIN_LETTERS = 4
MAX_WORDS = 5
MAX_PHRASES = 2000
CHANGING_WORDS = """
    mon tue wed thu fri sat sun monday tuesday wednesday thursday friday saturday sunday
    jan feb mar apr may jun jul aug sep sept oct nov dec january february march april june july august
    september october november december today yesterday tomorrow morning afternoon evening night ago
    second seconds minute minutes hour hours day days am pm utc gmt
    primary master leader active secondary replica slave follower standby backup
"""
"""Words that follow the time or a failover, and so may stay the same in all samples."""
WORDS_OF_ERRORS = """
    error errors sorry fail failed failure wrong unavailable unknown warning maintenance
    status code message msg detail details success ok timestamp path title type
"""
"""Words that an error page, or an error in JSON, is likely to have."""
UNFIT_WORDS = frozenset((CHANGING_WORDS + WORDS_OF_ERRORS).split())
HIDDEN_TAGS = ("script", "style", "noscript", "svg", "template")
FRAME_TAGS = ("title", "header", "nav", "footer", "aside")
"""The parts that a site's error page usually shares with its other pages."""
FIXED_TAGS = ("h1", "h2", "label", "button", "legend", "th")
"""The parts whose text usually comes from a template, and not from the site's data."""

_MARKUP = re.compile(r"(<!--.*?(?:-->|\Z)|<[^<>]*>)", re.DOTALL)
_TAG = re.compile(r"<(/?)([A-Za-z][A-Za-z0-9]*)")
_WORD = re.compile(r"([^\W\d_]{1,20})([.,:!?]?)")
_KEY = re.compile(r'"([A-Za-z_]{1,40})"(?=\s*:)')


class Phrase(NamedTuple):
    """A piece of a page, and where it stands."""

    text: str
    is_of_frame: bool = False
    is_fixed: bool = False


def shared_text(
    pages: Sequence[str], tiers: Sequence[Sequence[str]], error_page: str, host_names: Collection[str]
) -> str:
    """Return the best text that all `pages` share; empty if there is none.

    `tiers` has the answers of each tier's hosts to the same request. A standby gives none of the `pages`.
    """
    if len(pages) < MIN_PAGES:
        return ""
    unfit = UNFIT_WORDS | {name.partition(".")[0].lower() for name in host_names}
    is_json = pages[0].lstrip().startswith(("{", "["))
    phrases = list(dict.fromkeys(_keys(pages[0], unfit) if is_json else _phrases(pages[0], unfit)))
    phrases.sort(key=lambda phrase: (phrase.is_of_frame, not phrase.is_fixed, -len(phrase.text)))
    for phrase in phrases[:MAX_PHRASES]:
        is_in_all = all(phrase.text in page for page in pages)
        # A tier in which no host has the text serves something else.
        divides_a_tier = any(len({phrase.text in page for page in tier}) > 1 for tier in tiers)
        if is_in_all and not divides_a_tier and phrase.text not in error_page:
            return phrase.text
    return ""


def _keys(page: str, unfit: Collection[str]) -> Iterator[Phrase]:
    """Yield the keys of a page in JSON, with their quotes. Its values are data, which may change."""
    for match in _KEY.finditer(page):
        if len(match[1]) >= MIN_LETTERS and match[1].lower() not in unfit:
            yield Phrase(match[0])
            return  # later keys may belong to the items of a list, which can be empty


def _phrases(page: str, unfit: Collection[str]) -> Iterator[Phrase]:
    """Yield the phrases in the visible text of a page."""
    open_tags: set[str] = set()
    for place, piece in enumerate(_MARKUP.split(page)):
        is_markup = place % 2 == 1
        if is_markup:
            tag = _TAG.match(piece)
            if tag and tag[1]:
                open_tags.discard(tag[2].lower())
            elif tag and not piece.endswith("/>"):
                open_tags.add(tag[2].lower())
        elif open_tags.isdisjoint(HIDDEN_TAGS):
            is_of_frame = not open_tags.isdisjoint(FRAME_TAGS)
            is_fixed = not open_tags.isdisjoint(FIXED_TAGS)
            for text in _runs_of_words(piece, unfit):
                if sum(map(str.isalpha, text)) >= MIN_LETTERS:
                    yield Phrase(text, is_of_frame, is_fixed)


def _runs_of_words(text: str, unfit: Collection[str]) -> Iterator[str]:
    """Yield the runs of plain words in a text. A mark ends one, as a value may follow."""
    for line in text.splitlines():
        run: list[str] = []
        for token in line.split(" "):
            word = _WORD.fullmatch(token)
            is_plain = word is not None and _is_plain(word[1], unfit)
            if is_plain:
                run.append(token)
            if not (word and is_plain) or word[2] or len(run) == MAX_WORDS:
                yield " ".join(run)
                run = []
        yield " ".join(run)


def _is_plain(word: str, unfit: Collection[str]) -> bool:
    """Return whether a word is fit for a `contains`. Capitals within it suggest a token."""
    has_usual_case = word[1:] == word[1:].lower() or word.isupper()
    return word.isalpha() and has_usual_case and word.lower() not in unfit
