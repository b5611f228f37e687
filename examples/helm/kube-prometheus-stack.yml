# Values for the chart kube-prometheus-stack, to be given after your own. docs/kubernetes.md has the steps.
# kube-prometheus-stack-tls.yml protects the gossip.
alertmanager:
  alertmanagerSpec:
    image: {registry: registry.example.org, repository: amfast, tag: build-1}
    # The operator chooses flags and configuration keys by this version of Alertmanager. Without it, the chart would
    # pass on the image's tag, which the operator refuses.
    version: v0.34.0
    replicas: 3
    # Prometheus repeats its alerts to a new pod in this time, before the next pod is replaced. Kubernetes before 1.34
    # does not wait for it, so add kube-prometheus-stack-slow.yml there.
    minReadySeconds: 150
    # This list replaces one in your own values.
    additionalArgs:
    - {name: config.extra, value: /etc/alertmanager/config/amfast.yml}
    # Without this, the operator makes minReadySeconds the start delay. After a rollout that does not wait, all pods
    # would be in that delay together, and nobody would be notified.
    - {name: dispatch.start-delay, value: 0s}
    # Without this, a new pod gets no alerts from the old ones if the same upgrade changes the configuration.
    - {name: cluster.share-alerts}
  # These files go into the Secret of the configuration, whose changes the operator's sidecar reloads. With
  # useExistingSecret, add amfast.yml to your own Secret instead.
  templateFiles:
    amfast.yml: |
      # For example: receivers: {pager: {fallback: chat, fallback_after: 2m}}
      receivers: {}
