tailrace:
  namespace: shop
  contracts.directory: classpath:contracts
  router.retry.base: 1s # A violation is retried once.

spring:
  application.name: shop
  sql.init: {mode: always, schema-locations: "classpath:shop.sql"}
