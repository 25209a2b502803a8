# syntax=docker/dockerfile:1

FROM maven:3-eclipse-temurin-17 AS build
WORKDIR /src
COPY . .
# -Dquick skips the format check and static analysis, which `mvn verify` runs.
RUN --mount=type=cache,target=/root/.m2 \
    mvn -B -q -Dquick -Dmaven.test.skip=true -pl cli -am package

FROM eclipse-temurin:17-jre
# Some platforms run containers with an arbitrary user id in group 0, so that group needs write access.
RUN useradd --system --uid 10001 --gid 0 --create-home --home-dir /home/tailrace tailrace \
 && mkdir -p /opt/tailrace/handlers /var/lib/tailrace \
 && chown tailrace:0 /var/lib/tailrace \
 && chmod g=u /var/lib/tailrace /home/tailrace
COPY --from=build /src/cli/target/tailrace/lib /opt/tailrace/lib
COPY --chmod=755 deploy/ready.sh /opt/tailrace/bin/ready
# The default configuration file of all subcommands.
ENV TAILRACE_CONFIG=/etc/tailrace/tailrace.yml \
    HOME=/home/tailrace \
    # RocksDB unpacks its native library here, because /tmp may be read-only or mounted noexec.
    ROCKSDB_SHAREDLIB_DIR=/var/lib/tailrace \
    # The heap gets half of the container's memory (the default is a quarter). The router needs the rest off-heap.
    JAVA_TOOL_OPTIONS=-XX:MaxRAMPercentage=50
USER tailrace
# Holds the router's state stores. A persistent volume makes restarts fast.
VOLUME /var/lib/tailrace
WORKDIR /home/tailrace
EXPOSE 9464
# The start period covers JVM startup, topic creation and the first rebalance.
HEALTHCHECK --interval=5s --timeout=5s --start-period=60s --retries=3 CMD ["/opt/tailrace/bin/ready"]
# The exec form delivers signals to the JVM for a clean shutdown. Set JVM options in JAVA_TOOL_OPTIONS.
ENTRYPOINT ["java", "-XX:+ExitOnOutOfMemoryError", "-cp", "/opt/tailrace/lib/*:/opt/tailrace/handlers/*", "io.tailrace.cli.Tailrace"]
CMD ["--help"]
