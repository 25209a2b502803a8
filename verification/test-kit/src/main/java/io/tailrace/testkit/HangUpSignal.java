package io.tailrace.testkit;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Lets a child process receive SIGHUP although the build ignores it, as it does under {@code nohup}. Children inherit
 * an ignored signal, and neither a JVM nor a shell can undo that.
 */
public final class HangUpSignal {

    /**
     * A command that restores the signal and replaces itself with its arguments; empty if none is needed or installed.
     * It starts a session of its own, so that closing the build's terminal still does not end the child.
     */
    public static final List<String> RESTORING_WRAPPER = Stream.of(
                    List.<String>of(),
                    List.of("setsid", "env", "--default-signal=HUP"),
                    List.of("perl", "-MPOSIX", "-e", "setsid(); $SIG{HUP} = 'DEFAULT'; exec @ARGV"))
            .filter(HangUpSignal::letsSignalEndShell)
            .findFirst()
            .orElse(List.of());

    private static final int ENDED_BY_SIGHUP = 128 + 1;

    private HangUpSignal() {}

    private static boolean letsSignalEndShell(List<String> wrapper) {
        List<String> command = new ArrayList<>(wrapper);
        command.addAll(List.of("sh", "-c", "kill -HUP $$"));
        try {
            return new ProcessBuilder(command).start().onExit().join().exitValue() == ENDED_BY_SIGHUP;
        } catch (IOException notInstalled) {
            return false;
        }
    }
}
