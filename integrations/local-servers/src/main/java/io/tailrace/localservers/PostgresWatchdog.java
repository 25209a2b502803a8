package io.tailrace.localservers;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A shell that stops a server whose JVM has ended without closing it, and deletes its data if that is temporary. The JVM
 * reports the server's state through a pipe, which the system closes however the JVM ends. Not thread-safe.
 */
final class PostgresWatchdog {
    private static final Logger LOG = LoggerFactory.getLogger(PostgresWatchdog.class);

    /** A server that is starting cannot be stopped until it has written its process id. */
    private static final String WATCH = """
            temporary=$1; shift; state=STOPPED
            while read -r line; do state=$line; done
            case $state in
              CLOSED) exit ;;
              RUNNING) "$@" ;;
              STARTING) for attempt in 1 2 3 4 5; do "$@" && break; sleep 1; done ;;
            esac
            [ -z "$temporary" ] || rm -rf "$temporary"
            """;

    /**
     * PostgreSQL survives a kill of the JVM's process group or of its descendants, so the watching shell leaves both. Only
     * {@code cat} stays, because the JDK closes the pipe to a child that has ended. It ignores Ctrl-C, after which the JVM
     * still needs the server. macOS has no {@code setsid}, but its shell creates a group without a terminal.
     */
    private static final String DETACH = """
            trap '' HUP INT QUIT TERM
            cat | /bin/sh -c 'exec 3<&0; if command -v setsid; then setsid "$@" <&3 & else set -m; "$@" <&3 & fi' sh "$@"
            """;

    enum State {
        STARTING,
        RUNNING,
        STOPPED,
        CLOSED
    }

    private final OutputStream pipe;

    PostgresWatchdog(Path pgCtl, Path data, boolean temporary) {
        List<String> command = new ArrayList<>(List.of("/bin/sh", "-c", DETACH, "sh"));
        command.addAll(List.of("/bin/sh", "-c", WATCH, "tailrace-postgres", temporary ? data.toString() : ""));
        command.addAll(
                PostgresCommand.commandLine(pgCtl, List.of("-D", data.toString(), "stop", "-w", "-m", "immediate")));
        try {
            // The JDK references a running process, so the garbage collector does not close the pipe.
            pipe = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start()
                    .getOutputStream();
        } catch (IOException e) {
            throw new EmbeddedStartException("Cannot run /bin/sh, which stops PostgreSQL after this JVM", e);
        }
    }

    void report(State state) {
        try {
            pipe.write((state + "\n").getBytes(StandardCharsets.US_ASCII));
            pipe.flush();
            if (state == State.CLOSED) {
                pipe.close();
            }
        } catch (IOException e) {
            LOG.debug("The shell that watches PostgreSQL has ended", e);
        }
    }
}
