package io.tailrace.operations.rename;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.kafka.topic.OperationsTopic;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The renames of subscriptions that a namespace has noted. Immutable.
 *
 * @param notes for each old name the new one, followed by {@link #DONE} once the rename has finished
 */
public record Renames(Map<String, String> notes) {

    static final String DONE = " done";

    public static Renames read(TailraceConfig config) {
        return new Renames(new OperationsTopic(config).read(OperationsKey.RENAMED.prefix()));
    }

    /** Whether another name has taken over. The offsets of such a name never advance again, and stand for no work. */
    public boolean isFormerName(String subscription) {
        return notes.getOrDefault(subscription, "").endsWith(DONE);
    }

    /** Says how to retire an old name without losing its events, if the new name has run without a rename. */
    public static String adviceAfterEarlyStart(String old) {
        return ("If the new name has already run, run %1$s again until it has caught up and has no pending or dead events."
                        + " Events that both names handle take effect twice. To remove %1$s, run tailrace subscriptions"
                        + " forget %1$s, after which its unfinished events are never handled.")
                .formatted(old);
    }

    /** Names each interrupted rename with its fix. */
    public Stream<String> unfinished() {
        return notes.entrySet().stream()
                .filter(note -> !isFormerName(note.getKey()))
                .map(note -> "A rename was interrupted. First run: tailrace subscriptions rename %s %s"
                        .formatted(note.getKey(), note.getValue()));
    }
}
