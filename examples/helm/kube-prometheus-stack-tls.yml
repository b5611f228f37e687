# Values that protect the gossip, to be given after kube-prometheus-stack.yml. They need the Secret `gossip`.
# Read "Protect the gossip" in docs/kubernetes.md first: pods with and without them do not form one cluster.
alertmanager:
  alertmanagerSpec:
    clusterTLS:
      server:
        cert: {secret: &file {name: gossip, key: gossip.pem}}
        keySecret: *file
        client_ca: {secret: *file}
        clientAuthType: RequireAndVerifyClientCert
      client:
        cert: {secret: *file}
        keySecret: *file
        ca: {secret: *file}
        serverName: amfast
