#!/bin/sh
# The image's `tailrace`, for a verb that runs in a part's container and shares its memory limit.
# It omits the entry point's jvm.flags, so the heap gets a quarter of that limit. TAILRACE_JAVA_OPTS adds JVM options.
set -f

# As in the launcher, a verb gets the serial collector and only C1, which leaves more of the processor to the part.
collector=-XX:+UseSerialGC
compiler=-XX:TieredStopAtLevel=1
case ${1:-} in
    -c | --config) verb=${3:-} ;;
    -c* | --config=*) verb=${2:-} ;;
    *) verb=${1:-} ;;
esac
case $verb in run | console) collector='' compiler='' ;; esac
# Selecting two collectors is an error, so the user's own replaces the default.
case "${TAILRACE_JAVA_OPTS:-} ${JDK_JAVA_OPTIONS:-} ${JAVA_TOOL_OPTIONS:-} ${_JAVA_OPTIONS:-}" in
    *-XX:+Use*GC*) collector='' ;;
esac

# shellcheck disable=SC2086  # each variable holds any number of options
exec java $collector $compiler -XX:+ExitOnOutOfMemoryError \
    --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow ${TAILRACE_JAVA_OPTS:-} \
    -cp '/opt/tailrace/lib/*:/opt/tailrace/handlers/*' io.tailrace.cli.Tailrace "$@"
