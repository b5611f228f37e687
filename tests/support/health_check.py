"""Asks whole nodes on virtual time for the health check of their cluster."""

CONFIG = """\
route: {receiver: page, group_wait: 1s, group_interval: 30s}
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
"""
BY_ALERT = CONFIG.replace("group_wait", "group_by: [i], group_wait")


def problems(nodes):
    return [problem.kind for problem in health_check(nodes).problems]


def health_check(nodes, node=0):
    return nodes._within(node, nodes.nodes[node].app.health_check.of_cluster(), 0.01)


def reload(nodes, node, config):
    nodes.config = config
    nodes.loop.at(nodes.loop.now_us, nodes.nodes[node].reload)
    nodes.pass_s(1)
