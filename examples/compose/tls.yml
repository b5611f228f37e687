# tls.yml
tls_server_config:  # what this node shows to those who connect, and what it asks of them
  cert_file: gossip.pem
  key_file: gossip.pem
  client_ca_file: gossip.pem
  client_auth_type: RequireAndVerifyClientCert
tls_client_config:  # what it shows when it connects, and whom it trusts
  cert_file: gossip.pem
  key_file: gossip.pem
  ca_file: gossip.pem
  server_name: amfast
