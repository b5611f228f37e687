# Values for the chart prometheus-community/alertmanager, to be given after your own. docs/kubernetes.md has the steps.
# alertmanager-tls.yml protects the gossip.
image: {repository: registry.example.org/amfast, tag: build-1}
replicaCount: 3
# Prometheus repeats its alerts to a new pod in this time, before the next pod is replaced.
minReadySeconds: 150
extraArgs:
  config.extra: /etc/alertmanager/amfast.yml
# Without this sidecar, the chart replaces all pods at each change of the configuration.
configmapReload:
  enabled: true
# These files go into the ConfigMap of the configuration.
templates:
  amfast.yml: |
    # For example: receivers: {pager: {fallback: chat, fallback_after: 2m}}
    receivers: {}
