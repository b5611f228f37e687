"""A pager that fails, and what the nodes say of it."""

PAGE = "{url: 'http://page/'}"
CONFIG = f"""\
route: {{receiver: page, group_by: [i], group_wait: 1s, group_interval: 30s}}
receivers: [{{name: page, webhook_configs: [{PAGE}]}}]
"""
ALERT = {"i": "a"}


def failing(nodes, node=0):
    """The indexes of the failing integrations, after checking that all answers have the same."""
    listed = [
        status for status in nodes.get("receivers", node)[0]["integrations"] if "failingSince" in status
    ]
    assert all(status["lastNotifyAttemptError"] for status in listed)
    indexes = [status["index"] for status in listed]
    problems = [
        problem for problem in nodes.get("cluster", node)["problems"] if problem["kind"] == "receiver"
    ]
    assert [f"page/webhook[{index}]" in str(problems) for index in range(2)] == [0 in indexes, 1 in indexes]
    families = nodes.nodes[node].app._coordinator.metrics()
    (family,) = (family for family in families if family.name == "amfast_integration_failing_seconds")
    assert [int(labels[0]) for labels, _ in family.samples] == indexes
    return indexes


def beside_losses(nodes, node=0):
    """The warnings of the health check, without that of a lost page, which stays for a day whatever is mended."""
    return [
        warning
        for warning in nodes.get("cluster", node)["warnings"]
        if "may have lost" not in warning["text"]
    ]


def lose_a_page(nodes, mode="fails"):
    nodes.receivers["page"].mode = mode
    nodes.post(ALERT, ends_in_s=100)
    nodes.pass_s(900)


def retest(nodes, receiver, node=0):
    return nodes.request("POST", f"/receivers/retest?receiver={receiver}", node=node)
