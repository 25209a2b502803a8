spring:
  main.banner-mode: "off"
  datasource:
    url: ${production.url}
    username: ${UNSET_USER}
    hikari.data-source-properties.sslmode: require
  flyway:
    url: ${UNSET_URL}
    user: owner
reports.url: ${production.url}
tailrace:
  parts: executor
  source.password: ${UNSET_PASSWORD}
logging.level.root: warn
