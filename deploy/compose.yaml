# Three nodes on one machine. In the root of the sources:
#   ./eos package
#   docker compose -f deploy/compose.yaml up -d
#   docker compose -f deploy/compose.yaml exec node1 eos qdb ls
# Nodes send clients to each other by these names, so clients belong in the same network.
name: eos

x-node: &node
  build:
    context: ../artifacts/packages
    dockerfile: ../../deploy/Containerfile
  restart: unless-stopped
  stop_grace_period: 60s
  ulimits:
    nofile: 1048576

# At its first start a node asks node1 for a token, through the socket of node1.
x-joining: &joining
  <<: *node
  depends_on:
    node1:
      condition: service_started
  command:
    - sh
    - -ec
    - >-
      [ -f "$$EOS_DATA/keytab" ] || eos server --data "$$EOS_DATA" --host "$$(hostname)" --init
      --join "$$(eos --socket /run/eos/socket node token)";
      exec eos server --data "$$EOS_DATA" --no-token

services:
  node1:
    <<: *node
    hostname: node1
    command: eos server --data /var/lib/eos --host node1 --set eos.socket.path=/run/eos/socket --no-token
    volumes: ["node1:/var/lib/eos", "socket:/run/eos"]
  node2:
    <<: *joining
    hostname: node2
    volumes: ["node2:/var/lib/eos", "socket:/run/eos"]
  node3:
    <<: *joining
    hostname: node3
    volumes: ["node3:/var/lib/eos", "socket:/run/eos"]

volumes:
  node1:
  node2:
  node3:
  socket:
