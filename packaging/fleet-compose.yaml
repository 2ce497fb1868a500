# Three servers of a fleet behind nginx, at http://localhost:7475 (docs/operations/fleet.md):
#
#   export COPPICE_TOKEN=$(openssl rand -hex 32) POSTGRES_PASSWORD=$(openssl rand -hex 16)   # keep both
#   docker compose -f packaging/fleet-compose.yaml up --build
#
# This file has not been run with Docker. The tests start servers and nginx as processes with its settings.
name: coppice-fleet
services:
  postgres:
    image: postgres:17
    restart: unless-stopped
    environment:
      POSTGRES_USER: coppice
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?}
    volumes: [postgres:/var/lib/postgresql/data]
    healthcheck:
      # Over TCP, because the image first runs a temporary server that listens on a socket only.
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, coppice]
      interval: 2s
      retries: 30

  coppice:
    build: { context: .., dockerfile: packaging/Dockerfile }
    deploy: { replicas: 3 }
    # A server exits if it cannot reach PostgreSQL at its start.
    restart: unless-stopped
    read_only: true
    # The compile cache, which shortens a restart.
    volumes: [/var/cache/coppice]
    stop_grace_period: 30s
    depends_on:
      postgres: { condition: service_healthy }
    environment:
      # The image sets these two for a single node.
      COPPICE_DATA: ""
      COPPICE_LISTEN: ""
      COPPICE_FLEET: postgres://coppice@postgres/coppice?sslmode=disable
      PGPASSWORD: ${POSTGRES_PASSWORD:?}
      COPPICE_TOKEN: ${COPPICE_TOKEN:?}
      COPPICE_HTTP: 0.0.0.0:7475
      COPPICE_HTTP_ALLOW_REMOTE: "true"
      COPPICE_ALLOW_HOST: localhost:7475,127.0.0.1:7475
    healthcheck:
      test: [CMD, node, -e, "fetch('http://127.0.0.1:7475/v1/live').then(({ ok }) => process.exit(ok ? 0 : 1))"]
      interval: 5s

  nginx:
    # `resolve` in an upstream needs 1.27.3 or later.
    image: nginx:1.28
    restart: unless-stopped
    depends_on:
      coppice: { condition: service_healthy }
    ports: [127.0.0.1:7475:80]
    volumes: [./fleet-nginx.conf:/etc/nginx/conf.d/default.conf:ro]

volumes:
  postgres:
