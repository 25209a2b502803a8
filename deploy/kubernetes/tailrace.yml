# Configuration of all pods. docs/run/production.md has the keys for Kafka's TLS and login.
namespace: shop

source:
  host: postgres
  database: shop
  # From the Secret. New connections read the password again, so it can be rotated without a restart.
  user: ${file:/run/secrets/tailrace/username}
  password: ${file:/run/secrets/tailrace/password}
  # The server must have TLS. Unless the JVM trusts its authority, add that authority to the Secret and name it here.
  # sslrootcert: /run/secrets/tailrace/ca.crt

kafka:
  bootstrap-servers: kafka:9092

# The defaults need three brokers. For a single one:
# topics: {replication: 1, min-insync-replicas: 1}

router:
  instance-id: ${POD_NAME}
  # Kafka Streams changes this directory's permissions, which it may not do to the volume's root.
  state-directory: /var/lib/tailrace/state

http:
  host: 0.0.0.0
