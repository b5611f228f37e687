"""URLs as the client of receivers asks them."""

import pytest

from amfast.client.urls import in_parts, proxy_of, target_of
from amfast.runtime.host_names import ascii_host


@pytest.mark.parametrize(
    ("url", "host", "port", "shown", "line"),
    [
        ("http://h", "h", 80, "h", "/"),
        ("HTTPS://H.Example:443?a=b#c?d", "h.example", 443, "h.example:443", "/?a=b"),
        ("https://h/a/../b%2Fc;d?x={y}&z='ü'", "h", 443, "h", "/a/../b%2Fc;d?x=%7By%7D&z='%C3%BC'"),
        ("http://h/ü b?", "h", 80, "h", "/%C3%BC%20b?"),
        ("http://h/a//b?c?d", "h", 80, "h", "/a//b?c?d"),
        ("http://[2001:DB8::1]:81/", "2001:db8::1", 81, "[2001:db8::1]:81", "/"),
        ("http://[fe80::1%25eth0]/", "fe80::1%eth0", 80, "[fe80::1]", "/"),
        ("http://bücher.example/", "xn--bcher-kva.example", 80, "xn--bcher-kva.example", "/"),
        ("http://b%C3%BCcher.example/", "xn--bcher-kva.example", 80, "xn--bcher-kva.example", "/"),
    ],
)
def test_a_url_is_requested_as_it_is_written(url, host, port, shown, line):
    place, query = in_parts(url)
    target = target_of(place)
    assert (target.host, target.port, target.host_header, target.path + query) == (host, port, shown, line)


@pytest.mark.parametrize(
    "url",
    ["http://h/?a\nb", "http://h/a b\r\nX: y", "http://h b/", "http://::1/", "ftp://h/", "h/", "http:/h"],
)
def test_what_is_no_url_is_not_asked(url):
    with pytest.raises(ValueError):
        target_of(in_parts(url)[0])


@pytest.mark.parametrize(
    ("url", "login"),
    [
        ("http://h", None),
        ("http://a@h", ("a", "")),
        ("http://a:b%3Ac:d@h", ("a", "b:c:d")),
        ("socks5h://%40:%2f@h", ("@", "/")),
    ],
)
def test_names_and_passwords_stand_before_the_host(url, login):
    assert proxy_of(url).login == login


@pytest.mark.parametrize(
    ("name", "sent"),
    [
        ("straße.example", "xn--strae-oqa.example"),
        ("BÜCHER.example", "xn--bcher-kva.example"),
        ("\uff25xample。com", "example.com"),
        ("ΒΌΛΟΣ.com", "xn--nxasmq6b.com"),
        ("例え.テスト", "xn--r8jz45g.xn--zckzah"),
        ("ab.é", "ab.xn--9ca"),
        ("βόλος.com", "xn--nxasmm1c.com"),
        ("ΒΌΛΟΣ-1.com", "xn---1-e9b0buy4d.com"),
        ("bü\u00adch\u200ber.example", "xn--bcher-kva.example"),
        ("\u0646\u0627\u0645\u0647\u200c\u0627\u06cc.example", "xn--mgba3gch31f060k.example"),
    ],
)
def test_international_names_are_those_of_idna_2008(name, sent):
    assert ascii_host(name) == sent
