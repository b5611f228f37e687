"""A file that an integration needs is missed before the page that would be lost for it."""

import pytest

from tests.support.nodes import Nodes

MAIL = "email_configs: [{to: a@example.org, from: b@example.org, smarthost: 'mail:25', %s}]"


def config(integrations, global_=""):
    return f"global: {{{global_}}}\nroute: {{receiver: page}}\nreceivers: [{{name: page, {integrations}}}]"


def problems(nodes):
    return [problem["text"] for problem in nodes.get("cluster")["problems"]]


def counted(nodes):
    (family,) = nodes.nodes[0].app.health_check.missing_files.metrics()
    return family.samples[0][1]


def test_the_health_check_fails_for_as_long_as_a_secret_s_file_gives_nothing(tmp_path):
    secret = tmp_path / "url"
    with Nodes(config(f"webhook_configs: [{{url_file: '{secret}'}}]"), 1, "page") as nodes:
        assert nodes.get("cluster")["health"] == "failing"
        assert problems(nodes) == [
            f"page/webhook[0] needs the file {secret}, which is missing or cannot be read"
        ]
        secret.mkdir()
        assert problems(nodes)[0].endswith("which is a folder")
        secret.rmdir()
        secret.write_text("\n")
        assert problems(nodes)[0].endswith("which is empty")
        secret.write_text("http://page/", "utf-16")
        assert problems(nodes)[0].endswith("which is not UTF-8, save it as UTF-8")
        secret.write_text("http://page/")
        assert nodes.get("cluster")["health"] == "ok"


def test_the_metric_and_one_line_of_the_log_show_it_although_nobody_asks_for_the_health_check(
    tmp_path, caplog
):
    secret = tmp_path / "url"
    secret.write_text("http://page/")
    with Nodes(config(f"webhook_configs: [{{url_file: '{secret}'}}]"), 1, "page") as nodes:
        assert counted(nodes) == 0
        secret.unlink()
        nodes.pass_s(60)
        assert counted(nodes) == 1
        assert caplog.messages.count("An integration cannot be notified") == 1


def test_the_secret_of_a_mail_server_s_sign_in_counts_too(tmp_path):
    oauth2 = f"{{client_id: a, client_secret_file: '{tmp_path / 'secret'}', token_url: 'http://page/'}}"
    extra = f"receivers: {{page: {{smtp_oauth2: {oauth2}}}}}"
    with Nodes(config(MAIL % "auth_username: b"), 1, "page", extra) as nodes:
        assert f"page/email[0] needs the file {tmp_path / 'secret'}" in problems(nodes)[0]


@pytest.mark.parametrize(("user", "count"), [("auth_username: b", 1), ("", 0)])
def test_the_global_password_counts_only_for_a_mail_that_signs_in(tmp_path, user, count):
    with Nodes(config(MAIL % user, f"smtp_auth_password_file: '{tmp_path / 'secret'}'"), 1, "page") as nodes:
        assert len(problems(nodes)) == count


def test_the_password_of_basic_authentication_may_be_empty_but_not_missing(tmp_path):
    secret = tmp_path / "password"
    http = f"{{basic_auth: {{username: key, password_file: '{secret}'}}}}"
    with Nodes(
        config(f"webhook_configs: [{{url: 'http://page/', http_config: {http}}}]"), 1, "page"
    ) as nodes:
        assert len(problems(nodes)) == 1
        secret.touch()
        assert problems(nodes) == []
