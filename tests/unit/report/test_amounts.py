# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Figures as people read them."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.words import amount


@pytest.mark.parametrize(("value", "text"), [(20126.7, "20130"), (422.94, "422.9"), (0.1 + 0.2, "0.3")])
def test_a_rate_has_four_digits_and_no_exponent(value, text):
    assert amount(value, "ops/s") == f"{text} ops/s"
