namespace: shop
kafka:
  bootstrap-servers: kafka.invalid:9092
