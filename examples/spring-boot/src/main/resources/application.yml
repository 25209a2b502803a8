tailrace:
  namespace: shop
  migrate: true

shop:
  partner-url: http://127.0.0.1:${local.server.port}/partner
  report-cron: 0 0 2 * * *
  checkout-timeout: 30s
  bank-url: http://127.0.0.1:${local.server.port}/bank
  bank-delay: 40s

spring:
  application.name: shop
  jpa:
    open-in-view: false
    properties.hibernate.tenant_identifier_resolver: shop.Tenants

server.address: 127.0.0.1

management:
  tracing.sampling.probability: 1.0
  otlp.metrics.export.enabled: false
