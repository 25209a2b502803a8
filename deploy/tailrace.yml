# The configuration of every Tailrace service in docker-compose.yml. What is not named here has its default:
# `tailrace config reference` prints them all.
namespace: shop

source:
  host: postgres
  port: 5432
  database: shop
  user: tailrace
  password: ${TAILRACE_DB_PASSWORD}
  # No TLS inside this network.
  sslmode: disable

kafka:
  bootstrap-servers: kafka:19092

topics:
  # One broker. Three and two on a real cluster.
  replication: 1
  min-insync-replicas: 1

router:
  # Set for each router; the other services have none.
  instance-id: ${TAILRACE_INSTANCE_ID:-tailrace-1}
  state-directory: /var/lib/tailrace

executor:
  # Handlers come with a deployment of their own; until one is there its commands wait and use no attempt.
  on-missing-handler: wait

http:
  # Reachable for Prometheus; on its own machine a part listens on loopback only.
  host: 0.0.0.0
  port: 9464
