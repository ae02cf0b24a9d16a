# A three-node development cluster on one host: docker compose -f ops/docker/compose.yaml up
# On the host, connect to 127.0.0.1:7401 (SDK, cachectl), :7451 (Redis) or :7501 (HTTP); in other
# containers, to the same ports of cache-1. TLS and authentication are off, so the ports are
# published on loopback only.

x-node: &node # No shared `image`: concurrent builds of one tag can fail.
  build:
    context: ../..
    dockerfile: ops/docker/Dockerfile
  # The shell expands $HOSTNAME to each container's name.
  entrypoint: ["/bin/sh", "-c"]
  command:
    - exec holdfast --insecure
      --id "$$HOSTNAME" --advertise "$$HOSTNAME:7401"
      --listen 0.0.0.0:7401 --http 0.0.0.0:7501 --redis-proxy 0.0.0.0:7451
      --voters cache-1@cache-1:7401,cache-2@cache-2:7401,cache-3@cache-3:7401
      --data /var/lib/holdfast --memory 256mb
  restart: unless-stopped
  # Longer than a graceful shutdown takes to transfer primaries and write a checkpoint.
  stop_grace_period: 35s

services:
  cache-1:
    <<: *node
    hostname: cache-1
    volumes: ["cache-1:/var/lib/holdfast"]
    ports: ["127.0.0.1:7401:7401", "127.0.0.1:7451:7451", "127.0.0.1:7501:7501"]
  cache-2:
    <<: *node
    hostname: cache-2
    volumes: ["cache-2:/var/lib/holdfast"]
    ports: ["127.0.0.1:7402:7401", "127.0.0.1:7452:7451", "127.0.0.1:7502:7501"]
  cache-3:
    <<: *node
    hostname: cache-3
    volumes: ["cache-3:/var/lib/holdfast"]
    ports: ["127.0.0.1:7403:7401", "127.0.0.1:7453:7451", "127.0.0.1:7503:7501"]

volumes:
  cache-1:
  cache-2:
  cache-3:
