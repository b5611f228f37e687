# A cluster in containers: three nodes, Prometheus, and a receiver that prints (`docker compose logs sink`).
# The image `amfast` is that of packaging/Containerfile.
# First make the key that keeps strangers out of the gossip. The nodes run as another user, so its folder guards it:
#   mkdir -m 700 private
#   openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 36500 -subj /CN=amfast \
#     -addext subjectAltName=DNS:amfast -keyout private/gossip.pem -out private/gossip.pem
#   chmod 644 private/gossip.pem
x-node: &node
  image: amfast
  restart: unless-stopped
  command:
  - --config.file=/etc/alertmanager/alertmanager.yml
  - --storage.path=/alertmanager
  - --cluster.peer=node1:9094
  - --cluster.peer=node2:9094
  - --cluster.peer=node3:9094
  - --cluster.tls-config=/run/secrets/tls.yml
  volumes: [./alertmanager.yml:/etc/alertmanager/alertmanager.yml:ro]
  secrets: [gossip.pem, tls.yml]

secrets:
  gossip.pem: {file: ./private/gossip.pem}
  tls.yml: {file: ./tls.yml}

services:
  node1:
    <<: *node
    hostname: node1
    ports: ["127.0.0.1:9093:9093"]
  node2:
    <<: *node
    hostname: node2
    ports: ["127.0.0.1:9094:9093"]
  node3:
    <<: *node
    hostname: node3
    ports: ["127.0.0.1:9095:9093"]
  prometheus:
    image: prom/prometheus
    ports: ["127.0.0.1:9090:9090"]
    volumes:
    - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
    - ../cluster/rules.yml:/etc/prometheus/rules.yml:ro
  sink:
    image: python:3-slim
    init: true
    command: [python, /sink.py, 0.0.0.0]
    volumes: [../cluster/sink.py:/sink.py:ro]
