# Builds, starts and stops the service in the current directory, for its check and for that in verification/quarkus.
#
# shellcheck shell=bash

read -ra quick_start <<<"$QUICK_START"
service=
trap '[ $? -eq 0 ] || tail -n 40 target/log >&2; [ -z "$service" ] || kill -9 "$service"' EXIT

# Arguments go to Maven.
build() {
    mvn -B -q -ntp "-DargLine=$QUICK_START" -Dmaven.test.redirectTestOutputToFile -Dquarkus.http.test-port=0 "$@" package
}
await() {
    local deadline=$((SECONDS + 300))
    until "$@"; do
        kill -0 "$service" && [ $SECONDS -lt $deadline ] || { echo "Gave up waiting for: $*" >&2; exit 1; }
        sleep 0.2
    done
}
logged() { grep -qE "$1" target/log; }
# Arguments go to the JVM.
start() {
    : >target/log
    QUARKUS_DATASOURCE_JDBC_URL=$JDBC_URL java -Xmx512m "${quick_start[@]}" -Dquarkus.http.port=0 "$@" \
        --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow \
        -jar target/quarkus-app/quarkus-run.jar >>target/log 2>&1 &
    service=$!
    await logged 'Listening on'
}
# Arguments go to kill.
stop() {
    kill "$@" "$service"
    wait "$service" 2>/dev/null || true
    service=
}
sql() { psql -XqAt -F ' ' -v ON_ERROR_STOP=1 -c "$1"; }
gives() { [ "$(sql "$1")" = "$2" ]; }
