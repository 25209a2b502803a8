# For `tailrace dev --config tailrace.yml`, which starts PostgreSQL and Kafka on these ports.
namespace: dev
source:
  host: 127.0.0.1
  port: ${PGPORT:-15432}
  database: app
  user: postgres
kafka:
  bootstrap-servers: ${KAFKA_BOOTSTRAP_SERVERS:-127.0.0.1:19092}
http: {enabled: false} # no port for metrics, so that further executors can run on this machine

executor:
  retry-by-name:
    shop.export-orders: {on-dead-letter: continue} # a failed export must not stop the next one
  webhooks:
    shop.*: # every job of the shop, so a new job changes nothing here
      url: ${SHOP_URL:-http://127.0.0.1:8000}/jobs
      allow-private: true # the shop is in our own network
      secret: ${file:webhook-secret}
