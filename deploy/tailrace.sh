#!/bin/sh
# The image's `tailrace`, for a verb that runs in a part's container and shares its memory limit.
# It omits the entry point's jvm.flags, so the heap gets a quarter of that limit. TAILRACE_JAVA_OPTS adds JVM options.
set -f
# shellcheck disable=SC2086  # the variable holds several options
exec java -XX:+ExitOnOutOfMemoryError --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow ${TAILRACE_JAVA_OPTS:-} \
    -cp '/opt/tailrace/lib/*:/opt/tailrace/handlers/*' io.tailrace.cli.Tailrace "$@"
