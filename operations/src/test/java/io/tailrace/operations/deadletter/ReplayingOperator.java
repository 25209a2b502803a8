package io.tailrace.operations.deadletter;

import io.tailrace.contract.name.Topics;
import io.tailrace.operations.ParkedRows;

/** Replays dead letters in a child process, so that a test can kill it part-way. */
final class ReplayingOperator {

    private ReplayingOperator() {}

    /** Arguments: namespace, bootstrap servers, batch size. */
    public static void main(String[] arguments) {
        new DeadLetters(ParkedRows.config(arguments[0], arguments[1], "127.0.0.1", 1, "nowhere"))
                .replay(
                        Topics.EVENTS,
                        Selection.ALL,
                        new Replay.Order("first", "killed", false),
                        Integer.parseInt(arguments[2]));
        System.out.println("done");
    }
}
