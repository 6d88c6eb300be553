# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The checks of the general workloads, which `module_utils.workload.checks_of` finds by name."""

from __future__ import annotations
