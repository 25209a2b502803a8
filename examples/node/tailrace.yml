# Tells Tailrace how to call service.js. `tailrace dev --config tailrace.yml` starts its servers on these ports.
namespace: dev
source:
  host: ${PGHOST:-127.0.0.1}
  port: ${PGPORT:-15432}
  database: ${PGDATABASE:-app}
  user: ${PGUSER:-postgres}
kafka:
  bootstrap-servers: ${KAFKA_BOOTSTRAP_SERVERS:-127.0.0.1:19092}
http: {enabled: false} # no port for metrics, so that further executors can run on this machine

x-webhook: &service
  secret: ${WEBHOOK_SECRET}
  allow-private: true # the service is in our own network
  retry-after: 1s
  timeout: 2s # above the longest job

executor:
  # After a crash of the executor, its requests are sent again when this has passed and they have timed out.
  external-lease: 10s
  retry: {base: 1s}
  webhooks:
    store.*: {<<: *service, url: "http://127.0.0.1:${PORT:-3000}/hooks/jobs"}

subscriptions:
  ledger:
    events: [store.purchased]
    retry: {base: 1s}
    webhook: {<<: *service, url: "http://127.0.0.1:${PORT:-3000}/hooks/ledger"}

schedules:
  report: {command: store.report, cron: "30 0 * * *", zone: Europe/Berlin, missed: all}
