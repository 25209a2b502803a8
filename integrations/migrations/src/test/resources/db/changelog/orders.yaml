databaseChangeLog:
  - changeSet:
      id: orders
      author: shop
      changes:
        - sqlFile:
            path: db/migration/V1__orders.sql
      rollback: DROP TABLE orders
