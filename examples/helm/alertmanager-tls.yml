# Values that protect the gossip, to be given after alertmanager.yml. They need the Secret `gossip`.
# Read "Protect the gossip" in docs/kubernetes.md first: pods with and without them do not form one cluster.
extraArgs:
  cluster.tls-config: /etc/alertmanager-gossip/tls.yml
# This list replaces one in your own values.
extraSecretMounts:
- {name: gossip, secretName: gossip, mountPath: /etc/alertmanager-gossip, readOnly: true}
