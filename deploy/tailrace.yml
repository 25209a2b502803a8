# Configuration of all Tailrace services in docker-compose.yml. Omitted keys use their defaults,
# which `tailrace config reference` lists.
namespace: shop

source:
  # The container of docker-compose.yml, which has no TLS. For any other host, delete sslmode, so that it is verified.
  host: postgres
  sslmode: disable
  port: 5432
  database: shop
  user: tailrace
  password: ${TAILRACE_DB_PASSWORD}

kafka:
  bootstrap-servers: kafka:19092

topics:
  # For a single broker. In production, use 3 and 2.
  replication: 1
  min-insync-replicas: 1

router:
  # Must be unique per router. The other services ignore it.
  instance-id: ${TAILRACE_INSTANCE_ID:-tailrace-1}
  state-directory: /var/lib/tailrace

http:
  # Lets Prometheus connect from another container. The default is loopback only.
  host: 0.0.0.0
  port: 9464
