namespace: shop
source:
  host: 127.0.0.1
  port: 1
  database: shop
  user: shop
  password: ${UNSET_PASSWORD}
  tables: {schema: queue}
kafka:
  bootstrap-servers: 127.0.0.1:1
  properties: {security.protocol: SSL}
topics: {partitions: 2, replication: 3, auto-create: false}
