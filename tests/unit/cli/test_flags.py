"""The flags: their table, their defaults and what is checked before anything starts."""

import pytest

from amfast.cli.checks import check_options
from amfast.cli.flags import FLAGS, Options, parse
from amfast.cli.texts import TextAsked
from amfast.model.errors import AmfastError

DEFAULTS = """
config_file=alertmanager.yml config_extra= config_auto_reload=False config_expand_env=False
config_schema=False
config_extra_schema=False config_example=False
storage_path=data/ storage_alerts=True
data_retention_s=432000.0 data_maintenance_interval_s=900.0
silences_max_silences=0 silences_max_silence_size_bytes=0 history_size=104857600
history_retention_s=2592000.0 log_silences=False alerts_gc_interval_s=1800.0
alerts_per_alertname_limit=0 memory_limit=None dispatch_maintenance_interval_s=30.0 dispatch_start_delay_s=0.0
web_systemd_socket=False web_listen_address=(':9093',) web_config_file= web_external_url= web_route_prefix=
web_page_title= web_ui_path= web_cors_origin=()
web_get_concurrency=0 web_timeout_s=0.0
api_connect_unary_concurrency=0
api_connect_stream_concurrency=0
api_connect_unary_timeout_s=0.0
api_connect_stream_idle_timeout_s=0.0
api_connect_stream_lifetime_s=0.0
api_connect_read_max_bytes=0
api_connect_send_max_bytes=0
api_connect_max_request_body_bytes=0
auto_gomemlimit=False auto_gomemlimit_ratio=0.9
auto_gomemlimit_refresh_interval_s=0.0 cluster_listen_address=0.0.0.0:9094
cluster_advertise_address= cluster_peer_name= cluster_peer=() cluster_peer_timeout_s=15.0
cluster_peers_resolve_timeout_s=15.0 cluster_gossip_interval_s=0.2 cluster_pushpull_interval_s=60.0
cluster_tcp_timeout_s=10.0 cluster_probe_timeout_s=0.5 cluster_probe_interval_s=1.0
cluster_settle_timeout_s=60.0
cluster_reconnect_interval_s=10.0 cluster_reconnect_timeout_s=21600.0 cluster_tls_config= cluster_trust_network=False
cluster_allow_insecure_public_advertise_address_discovery=False cluster_label= cluster_share_alerts=None
cluster_per_node_destinations=False cluster_answer_peers=True enable_feature= log_level=info
log_format=logfmt
"""


def test_every_flag_has_the_references_default():
    options = parse([])
    assert [f"{name}={getattr(options, name)}" for name in FLAGS] == DEFAULTS.split()


def test_every_field_is_named_after_its_flag():
    for field, flag in FLAGS.items():
        suffix = "_s" if flag.type.name == "duration" else ""
        assert field == flag.opts[0][2:].replace(".", "_").replace("-", "_") + suffix


@pytest.mark.parametrize("width", [60, 80, 200])
def test_the_help_names_every_flag_with_an_effect_within_the_width(width, monkeypatch):
    monkeypatch.setenv("COLUMNS", str(width))
    with pytest.raises(TextAsked) as caught:
        parse(["--help"])
    text = caught.value.text
    for flag in FLAGS.values():
        assert flag.opts[0] in text or flag.help.endswith("Without effect.")
    assert max(len(line) for line in text.splitlines() if not line.lstrip().startswith("--")) <= width


@pytest.mark.parametrize("argv", [["--help"], ["--help-long"], ["--help-man"], ["--completion-bash", "--"]])
def test_no_text_offers_a_flag_without_effect(argv):
    with pytest.raises(TextAsked) as caught:
        parse(argv)
    text = caught.value.text.replace("\\-", "-")
    idle = [flag.opts[0] for flag in FLAGS.values() if flag.help.endswith("Without effect.")]
    assert "--log.silences" in idle
    assert "--log.level" in text
    assert [name for name in idle if name in text] == []


def test_the_default_options_pass_the_checks():
    check_options(Options())


@pytest.mark.parametrize(
    ("argv", "text"),
    [
        (["--config.file="], "--config.file must not be empty"),
        (["--storage.path="], "--storage.path must not be empty"),
        (["--data.retention=0"], "--data.retention must be greater than 0, not 0s"),
        (["--alerts.gc-interval=-1m"], "--alerts.gc-interval must be greater than 0, not -60s"),
        (
            ["--cluster.gossip-interval=0"],
            "--cluster.gossip-interval must be greater than 0 when clustering is on",
        ),
        (["--cluster.label=" + "ä" * 128], "--cluster.label has 256 bytes, at most 255 are possible"),
        (["--auto-gomemlimit", "--auto-gomemlimit.ratio=0"], "--auto-gomemlimit.ratio must be"),
        (["--auto-gomemlimit", "--auto-gomemlimit.refresh-interval=-1s"], "must not be negative"),
        (["--enable-feature=a,,b"], "unknown option 'a' for --enable-feature"),
        (["--enable-feature=classic-mode,"], "unknown option '' for --enable-feature"),
        (["--enable-feature=auto-gomaxprocs"], "unknown option 'auto-gomaxprocs'"),
        (["--enable-feature=classic-mode,utf8-strict-mode"], "cannot have both"),
        (
            ["--enable-feature=auto-gomemlimit", "--auto-gomemlimit.ratio=1.1"],
            "--auto-gomemlimit.ratio must be",
        ),
    ],
)
def test_values_that_cannot_work_are_named(argv, text):
    with pytest.raises(AmfastError) as caught:
        check_options(parse(argv))
    assert text in str(caught.value)


def test_cluster_intervals_do_not_matter_without_a_cluster():
    check_options(parse(["--cluster.gossip-interval=0", "--cluster.listen-address="]))


def test_no_settling_at_all_is_allowed():
    check_options(parse(["--cluster.settle-timeout=0", "--cluster.settle-timeout=0"][:1]))


def test_what_has_no_effect_is_warned_of_only_when_asked_for():
    assert parse(["--config.file=x", "--web.config.file="]).without_effect == ()
    assert parse(["--log.silences"]).without_effect == ("--log.silences",)
    assert parse(["--enable-feature=classic-mode,nonsense"]).without_effect == ()


def test_muted_alerts_in_nflog_is_accepted_and_has_an_effect():
    options = parse(["--enable-feature=classic-mode,muted-alerts-in-nflog"])
    check_options(options)
    assert options.without_effect == ()


def test_the_memory_limit_of_alertmanager_0_35_is_taken_and_said_to_have_no_effect():
    options = parse(["--auto-gomemlimit", "--auto-gomemlimit.refresh-interval=30s"])
    check_options(options)
    assert options.without_effect == ("--auto-gomemlimit", "--auto-gomemlimit.refresh-interval")


def test_debians_flag_for_the_files_of_the_web_ui_is_accepted_and_said_to_have_no_effect():
    options = parse(["--web.ui-path=/usr/share/prometheus/alertmanager/ui/"])
    check_options(options)
    assert options.without_effect == ("--web.ui-path",)


def test_the_flags_of_the_connect_api_are_taken_and_said_to_have_no_effect():
    given = {
        "--api.connect.unary-concurrency": "4",
        "--api.connect.stream-concurrency": "-1",
        "--api.connect.unary-timeout": "-1s",
        "--api.connect.stream-idle-timeout": "30s",
        "--api.connect.stream-lifetime": "1h",
        "--api.connect.read-max-bytes": "4194304",
        "--api.connect.send-max-bytes": "4194304",
        "--api.connect.max-request-body-bytes": "8589934592",
    }
    options = parse([f"{name}={value}" for name, value in given.items()])
    check_options(options)
    assert options.without_effect == tuple(given)


def test_gossip_over_tls_is_taken():
    options = parse(["--cluster.tls-config=tls.yml"])
    check_options(options)
    assert options.cluster_tls_config == "tls.yml"
    assert options.without_effect == ()
