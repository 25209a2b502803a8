databaseChangeLog:
  - include: {file: io/tailrace/migrations/changelog.xml}
  - include: {file: db/changelog/orders.yaml}
