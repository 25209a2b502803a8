# syntax=docker/dockerfile:1

# Jars are the same on every platform, so they are built natively.
FROM --platform=$BUILDPLATFORM maven:3-eclipse-temurin-25 AS build
WORKDIR /src
COPY . .
# Stages the jars of the main package, which has no embedded servers, and skips the manual and the archives.
# -Dquick skips the format check and static analysis, which `mvn verify` runs.
RUN --mount=type=cache,target=/root/.m2 \
    mvn -B -q -Dquick -Dmaven.test.skip=true -Pdistribution -pl deploy/packages -am \
        -Ddocuments.skip -Dassembly.skipAssembly -Djdeb.skip -Dservers.deb.skip=true package \
 && mv deploy/packages/target/stage/lib /third-party \
 && mkdir /notices \
 && mv deploy/packages/target/stage/notices/tailrace.* /notices \
 && cli=$(echo /third-party/cli-*.jar) \
 && mkdir /own \
 && mv /third-party/*-"${cli#*/cli-}" /own

FROM eclipse-temurin:25-jre
# The runbooks read a part's endpoints with curl.
RUN apt-get update -q && apt-get install -qy --no-install-recommends curl && rm -rf /var/lib/apt/lists/*
# Both directories are open to all, because some platforms choose the user and group ids.
# The JVM reads jvm.flags before JAVA_TOOL_OPTIONS, so that variable can override it.
# The heap gets half of the container's memory. The router needs the rest off-heap.
RUN useradd --system --uid 10001 --gid 0 --no-create-home --home-dir /home/tailrace tailrace \
 && install -d -o 10001 -g 0 -m 1777 /home/tailrace /var/lib/tailrace \
 && mkdir -p /opt/tailrace/handlers \
 && echo MaxRAMPercentage=50 >/opt/tailrace/jvm.flags
COPY --chmod=755 deploy/ready.sh /opt/tailrace/bin/ready
COPY --chmod=755 deploy/tailrace.sh /usr/local/bin/tailrace
# Third-party jars rarely change, so most upgrades transfer only the small last layer.
COPY --from=build /third-party /opt/tailrace/lib
COPY --from=build /own /opt/tailrace/lib
COPY --from=build /notices /opt/tailrace/notices
# The default configuration file of all subcommands.
ENV TAILRACE_CONFIG=/etc/tailrace/tailrace.yml \
    HOME=/home/tailrace \
    # RocksDB unpacks its native library here, because /tmp may be read-only or mounted noexec.
    ROCKSDB_SHAREDLIB_DIR=/var/lib/tailrace
# Kubernetes can verify runAsNonRoot only for a numeric user.
USER 10001
WORKDIR /home/tailrace
EXPOSE 9464
# The start period covers topic creation and a rebuild of state on a busy machine. The first success ends it.
HEALTHCHECK --interval=5s --timeout=5s --start-period=5m --retries=3 CMD ["/opt/tailrace/bin/ready"]
# The exec form delivers signals to the JVM for a clean shutdown. Set JVM options in JAVA_TOOL_OPTIONS.
ENTRYPOINT ["java", "-XX:Flags=/opt/tailrace/jvm.flags", "-XX:+ExitOnOutOfMemoryError", "--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow", "-cp", "/opt/tailrace/lib/*:/opt/tailrace/handlers/*", "io.tailrace.cli.Tailrace"]
CMD ["--help"]
