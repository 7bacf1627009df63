# Three nodes on one machine. Run from the repository root:
#   ./eos package
#   docker compose -f deploy/compose.yaml up -d
#   docker compose -f deploy/compose.yaml exec node1 eos qdb ls
# Redirects use these host names, so clients must be on the same network.
name: eos

x-node: &node
  build:
    context: ../artifacts/packages
    dockerfile: ../../deploy/Containerfile
  restart: unless-stopped
  stop_grace_period: 60s
  ulimits:
    nofile: 1048576

# On its first start, a node requests a join token through node1's Unix socket.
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
