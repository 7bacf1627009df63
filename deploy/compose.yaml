# Three nodes on one machine. Run from the repository root:
#   ./eos package
#   docker compose -f deploy/compose.yaml up -d
#   docker compose -f deploy/compose.yaml logs node1     # shows the administrator's invitation
# The console (8443), WebDAV (8444) and S3 (8445) work through node1's published ports. They need TLS, and the
# authority's certificate is at http://localhost:8000/ca.pem. The nodes' certificates cover only localhost and their own
# names, so set EOS_PUBLIC_URL=https://MACHINE:8443 for other machines.
# Clients of root:// are redirected to the nodes' host names, so they must be on the same network.
name: eos

x-public-url: &public-url ${EOS_PUBLIC_URL:-https://localhost:8443}

x-node: &node
  build:
    context: ../artifacts/packages
    dockerfile: ../../deploy/Containerfile
  restart: unless-stopped
  stop_grace_period: 60s
  # An image in the OCI format has no health check of its own.
  healthcheck:
    test: ["CMD-SHELL", "/usr/lib/eos/container-health"]
    interval: 5s
    start_period: 300s

# On its first start, a node requests a join token through node1's Unix socket.
# It must not wait until node1 is healthy: after a restart, node1 needs a second node for that.
x-joining: &joining
  <<: *node
  depends_on:
    node1:
      condition: service_started
  environment:
    EOS_JOIN_SOCKET: /run/first/socket
    EOS_PUBLIC_URL: *public-url

services:
  node1:
    <<: *node
    hostname: node1
    command: --host node1
    environment:
      EOS_PUBLIC_URL: *public-url
      EOS_ADMIN_USER: ${EOS_ADMIN_USER-admin}
      EOS_ADMIN_PASSWORD: ${EOS_ADMIN_PASSWORD:-}
      EOS_ANONYMOUS: ${EOS_ANONYMOUS:-off}
      EOS_SNAPSHOTS: ${EOS_SNAPSHOTS:-on}
      EOS_S3_ACCESS_KEY: ${EOS_S3_ACCESS_KEY:-}
      EOS_S3_SECRET_KEY: ${EOS_S3_SECRET_KEY:-}
      EOS_S3_BUCKETS: ${EOS_S3_BUCKETS:-}
    ports:
      - "1094-1095:1094-1095"
      - "8000-8001:8000-8001"
      - "8443-8445:8443-8445"
      # for administrators
      - "127.0.0.1:2552:2552"
      - "127.0.0.1:7777:7777"
    volumes: ["node1:/var/lib/eos", "socket:/run/eos"]
  node2:
    <<: *joining
    hostname: node2
    command: --host node2
    volumes: ["node2:/var/lib/eos", "socket:/run/first"]
  node3:
    <<: *joining
    hostname: node3
    command: --host node3
    volumes: ["node3:/var/lib/eos", "socket:/run/first"]

volumes:
  node1:
  node2:
  node3:
  socket:
