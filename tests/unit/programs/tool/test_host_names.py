"""The host to which the tool connects."""

from urllib.parse import urlsplit

import pytest

from amfast.programs.tool.api import host_of


@pytest.mark.parametrize(
    ("url", "host"),
    [
        ("https://am:secret@straße.example:9093/", "xn--strae-oqa.example:9093"),
        ("http://straße:9093", "xn--strae-oqa:9093"),
        ("http://[fe80::1%Eth0]:9093", "[fe80::1%Eth0]:9093"),
    ],
)
def test_an_international_name_is_spelled_as_the_node_spells_it(url, host):
    assert host_of(urlsplit(url)) == host
