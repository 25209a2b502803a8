namespace: shop
kafka:
  bootstrap-servers: kafka.invalid:9092
schedules:
  from-file: {command: save, every: 1d, payload: "7", source: shop}
