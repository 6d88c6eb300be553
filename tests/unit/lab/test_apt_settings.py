# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An image keeps this machine's settings for apt, and only a layer's build gets its proxies."""

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab import apt_settings

KEPT = 'Acquire::Check-Valid-Until "false";\nAcquire::http "";\nAcquire::http::Timeout "5";\n'
FOR_ALL = 'Acquire::HTTP::proxy "http://apt:secret@proxy:3128";\n'
FOR_ONE = 'Acquire::https::Proxy::mirror.example "DIRECT";\n'
PARENT = 'Acquire::https::Proxy "";\n'
PROGRAMS = 'Acquire::http::Proxy-Auto-Detect "/bin/find";\nAcquire::http::ProxyAutoDetect "/bin/find";\n'
OF_ENVIRONMENT = 'Acquire::https::Proxy "http://other:8080";\n'


def test_an_image_keeps_everything_but_proxies():
    assert apt_settings.without_proxies(FOR_ALL + KEPT + PARENT + FOR_ONE + PROGRAMS) == KEPT


@pytest.mark.parametrize(
    ("settings", "environment", "proxies"),
    [
        (KEPT + PROGRAMS, {"http_proxy": ""}, ""),
        (KEPT + FOR_ALL, {}, FOR_ALL),
        (PARENT + FOR_ONE, {"https_proxy": "http://other:8080"}, OF_ENVIRONMENT + FOR_ONE),
    ],
)
def test_a_layer_gets_the_proxies_of_the_environment_and_of_apt(settings, environment, proxies):
    assert apt_settings.only_proxies(settings, environment) == proxies
