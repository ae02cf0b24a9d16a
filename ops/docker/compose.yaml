# A three-node development cluster on one host: docker compose -f ops/docker/compose.yaml up
# Applications on the same network connect to cache-1:7401. TLS and authentication are off, so
# anyone on that network has full access.

x-node: &node
  image: holdfast
  build:
    context: ../..
    dockerfile: ops/docker/Dockerfile
  # The shell expands $HOSTNAME to each container's name.
  entrypoint: ["/bin/sh", "-c"]
  command:
    - exec holdfast --insecure
      --id "$$HOSTNAME" --advertise "$$HOSTNAME:7401"
      --listen 0.0.0.0:7401 --http 0.0.0.0:7501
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
    ports: ["127.0.0.1:7501:7501"]
  cache-2:
    <<: *node
    hostname: cache-2
    volumes: ["cache-2:/var/lib/holdfast"]
    ports: ["127.0.0.1:7502:7501"]
  cache-3:
    <<: *node
    hostname: cache-3
    volumes: ["cache-3:/var/lib/holdfast"]
    ports: ["127.0.0.1:7503:7501"]

volumes:
  cache-1:
  cache-2:
  cache-3:
