tailrace:
  namespace: billing
  migrate: true
  inbound:
    shop:
      topics: [shop.events.sales]

  # The local servers bring an engine and a router only for the shop. In production, `tailrace run engine router` does this.
  parts: [engine, router, executor]
  router.state-directory: ${tailrace.dev.data:.tailrace/local}/billing
  topics: {partitions: 4, replication: 1, min-insync-replicas: 1}
  kafka.marker-bug-warning: false

spring:
  application.name: billing
  datasource.username: postgres
  sql.init: {mode: always, schema-locations: "classpath:billing.sql"}
