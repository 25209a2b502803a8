# Runs PostgreSQL, Kafka, Tailrace and Prometheus on one machine, for evaluation.
#
#   (umask 077 && set -C && echo "TAILRACE_DB_PASSWORD=$(openssl rand -hex 16)" > .env)
#   docker compose up --build
#
# Nothing is replicated, so a disk failure loses data.
name: tailrace

services:
  postgres:
    image: postgres:18
    command:
      - postgres
      # Required for logical replication slots.
      - -c
      - wal_level=logical
      # Limits retained WAL while the engine is down. Beyond this limit the slot is invalidated and the engine
      # refuses to continue, so alert well before it.
      - -c
      - max_slot_wal_keep_size=8GB
      # Releases the row locks of an unreachable worker sooner than the system default of two hours.
      - -c
      - tcp_keepalives_idle=10
      - -c
      - tcp_keepalives_interval=10
      - -c
      - tcp_keepalives_count=3
    environment:
      POSTGRES_DB: shop
      POSTGRES_USER: tailrace
      POSTGRES_PASSWORD: ${TAILRACE_DB_PASSWORD:?write it to .env, as docs/run/install.md shows}
    ports:
      - "127.0.0.1:5432:5432"
    volumes:
      # Since version 18, the image stores its data in a subdirectory of this path.
      - postgres-data:/var/lib/postgresql
    healthcheck:
      test: ["CMD", "pg_isready", "--host=127.0.0.1", "--username=tailrace", "--dbname=shop"]
      interval: 5s
      timeout: 5s
      retries: 24
    stop_grace_period: 30s

  kafka:
    # Brokers since 4.3 can lose rows when they restart: see docs/run/outages.md.
    image: apache/kafka:4.2.2
    environment:
      KAFKA_HEAP_OPTS: -Xms512m -Xmx512m
      KAFKA_NODE_ID: "1"
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:29093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      # Containers connect to kafka:19092, and the host to localhost:9092.
      KAFKA_LISTENERS: CONTROLLER://:29093,INSIDE://:19092,OUTSIDE://:9092
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka:19092,OUTSIDE://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INSIDE
      KAFKA_LOG_DIRS: /var/lib/kafka/data
      # Tailrace creates its own topics. Auto-created topics would have the wrong settings.
      KAFKA_AUTO_CREATE_TOPICS_ENABLE: "false"
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "1"
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: "1"
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: "1"
      # By default, a transaction that follows another at once waits for 20 ms.
      KAFKA_ADD_PARTITIONS_TO_TXN_RETRY_BACKOFF_MS: "2"
      KAFKA_SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR: "1"
      KAFKA_SHARE_COORDINATOR_STATE_TOPIC_MIN_ISR: "1"
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: "0"
    ports:
      - "127.0.0.1:9092:9092"
    volumes:
      - kafka-data:/var/lib/kafka/data
    healthcheck:
      # The broker opens its port when it can serve requests. Kafka's own tools would start a JVM for each check.
      test: ["CMD", "bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/19092"]
      interval: 5s
      timeout: 5s
      retries: 24
    stop_grace_period: 30s

  # Creates the schema, publication, slot and source row, then exits. Builds the image for the three parts too.
  migrate:
    image: tailrace:0.9.0-SNAPSHOT
    build: .
    command: ["db", "migrate", "--config", "/etc/tailrace/tailrace.yml"]
    environment:
      TAILRACE_DB_PASSWORD: ${TAILRACE_DB_PASSWORD:?write it to .env, as docs/run/install.md shows}
    volumes:
      - ./deploy/tailrace.yml:/etc/tailrace/tailrace.yml:ro
    mem_limit: 1g
    healthcheck:
      disable: true
    depends_on:
      postgres:
        condition: service_healthy

  engine:
    image: tailrace:0.9.0-SNAPSHOT
    pull_policy: never
    command: ["run", "engine", "--config", "/etc/tailrace/tailrace.yml"]
    environment:
      TAILRACE_DB_PASSWORD: ${TAILRACE_DB_PASSWORD:?write it to .env, as docs/run/install.md shows}
    volumes:
      - ./deploy/tailrace.yml:/etc/tailrace/tailrace.yml:ro
    # The heap gets half of this.
    mem_limit: 1g
    read_only: true
    # Kafka's compression libraries unpack native code here.
    tmpfs: ["/tmp:exec,mode=1777"]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    depends_on:
      kafka:
        condition: service_healthy
      migrate:
        condition: service_completed_successfully
    restart: unless-stopped
    stop_grace_period: 30s

  router:
    image: tailrace:0.9.0-SNAPSHOT
    pull_policy: never
    command: ["run", "router", "--config", "/etc/tailrace/tailrace.yml"]
    environment:
      TAILRACE_DB_PASSWORD: ${TAILRACE_DB_PASSWORD:?write it to .env, as docs/run/install.md shows}
      # Static group membership: keep this id and the state volume together across restarts.
      # To add a router, add a service with its own id and volume.
      TAILRACE_INSTANCE_ID: router-1
    volumes:
      - ./deploy/tailrace.yml:/etc/tailrace/tailrace.yml:ro
      - router-1-state:/var/lib/tailrace
    mem_limit: 1g
    read_only: true
    tmpfs: ["/tmp:exec,mode=1777"]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    depends_on:
      kafka:
        condition: service_healthy
      migrate:
        condition: service_completed_successfully
    restart: unless-stopped
    stop_grace_period: 30s

  executor:
    image: tailrace:0.9.0-SNAPSHOT
    pull_policy: never
    command: ["run", "executor", "--config", "/etc/tailrace/tailrace.yml"]
    environment:
      TAILRACE_DB_PASSWORD: ${TAILRACE_DB_PASSWORD:?write it to .env, as docs/run/install.md shows}
    volumes:
      - ./deploy/tailrace.yml:/etc/tailrace/tailrace.yml:ro
      # Jars with command handlers. Commands wait until their handler is deployed.
      - ./deploy/handlers:/opt/tailrace/handlers:ro
    mem_limit: 1g
    read_only: true
    tmpfs: ["/tmp:exec,mode=1777"]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    depends_on:
      kafka:
        condition: service_healthy
      migrate:
        condition: service_completed_successfully
    restart: unless-stopped
    # Must exceed executor.stop-timeout plus 7 s. Interrupted handlers run again without using an attempt.
    stop_grace_period: 30s

  prometheus:
    image: prom/prometheus:v3.5.0
    ports:
      - "127.0.0.1:9090:9090"
    volumes:
      - ./deploy/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./deploy/alerts.yml:/etc/prometheus/alerts.yml:ro
      - prometheus-data:/prometheus

volumes:
  postgres-data:
  kafka-data:
  router-1-state:
  prometheus-data:
