# Dependabot proposes the updates of each kind together. A library's major update comes alone, because it could hold up
# the others.
version: 2
updates:
  - package-ecosystem: maven
    # The root brings its modules.
    directories: [/, "/examples/*"]
    # This module names older versions on purpose, and Dependabot would give a library the same version in every pom.
    exclude-paths:
      - verification/system-tests
    schedule:
      interval: weekly
    groups:
      # The guarantees depend on these two. Before a merge, run the proofs and read docs/design/library-internals.md.
      kafka:
        patterns: ["org.apache.kafka:*"]
      debezium:
        patterns: ["io.debezium:*"]
      maven:
        patterns: ["*"]
        exclude-patterns: ["org.apache.kafka:*", "io.debezium:*"]
        update-types: [minor, patch]
    ignore:
      - dependency-name: "io.tailrace:*"
      # A new major version of PostgreSQL cannot open the data of earlier local runs.
      - dependency-name: "io.zonky.test.postgres:embedded-postgres-binaries*"
        update-types: ["version-update:semver-major"]
      # The poms say why the following stay on their lines.
      - dependency-name: "net.jqwik:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      - dependency-name: "org.apache.logging.log4j:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      - dependency-name: "org.rocksdb:*"

  - package-ecosystem: npm
    directories: [/site, /examples/node, /integrations/console/browser, /verification/consumers, /verification/knex]
    schedule:
      interval: weekly
    groups:
      npm:
        patterns: ["*"]
        update-types: [minor, patch]
    ignore:
      # With Vite 8, VitePress 1 builds a site that lacks scripts: see site/README.md.
      - dependency-name: vite
        update-types: ["version-update:semver-major"]

  - package-ecosystem: docker
    directory: /
    schedule:
      interval: weekly
    groups:
      base-images:
        patterns: ["*"]

  - package-ecosystem: docker-compose
    directory: /
    schedule:
      interval: weekly
    groups:
      compose:
        patterns: ["*"]
        exclude-patterns: [apache/kafka]
        update-types: [minor, patch]
    ignore:
      - dependency-name: tailrace
      # A new major version cannot open an existing volume.
      - dependency-name: postgres
        update-types: ["version-update:semver-major"]
      # docker-compose.yml says why the broker stays on its line.
      - dependency-name: apache/kafka
        update-types: ["version-update:semver-major", "version-update:semver-minor"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ["*"]
