package io.tailrace.cli.verbs.dlq;

import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ProgramName;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.StartRefused;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;

/**
 * The channels of one {@code dlq} verb. A channel that fails is named and left out from then on, so that the verb
 * finishes the others and fails at its end. Not thread-safe.
 */
final class DlqChannels {

    private final List<String> remaining;
    private final PrintWriter err;
    private boolean hasFailed;

    /** Leaves out the subscriptions that have not started, and so have no dead letters. */
    DlqChannels(List<String> channels, DeadLetterAdmin deadLetters, PrintWriter err) {
        this.remaining = new ArrayList<>(channels);
        this.err = err;
        forEach(channel -> {
            if (deadLetters.isUnstartedSubscription(channel)) {
                remaining.remove(channel);
                err.println("note: subscription %s has not started yet".formatted(channel));
            }
        });
    }

    void forEach(Consumer<String> work) {
        for (String channel : remaining()) {
            try {
                work.accept(channel);
            } catch (KafkaException | OperationFailedException e) {
                remaining.remove(channel);
                hasFailed = true;
                err.println(SafeText.multiLine(ProgramName.inMessage(
                        "Channel %s failed: %s%s".formatted(channel, e.getMessage(), KafkaErrors.advice(e)))));
            }
        }
    }

    /**
     * Returns the dead letters of the one row that matches, and refuses if there is none or there may be more.
     *
     * @param areNamed whether the operator has named the channels, without which only one may have a letter
     */
    List<DeadLetter> findOneRow(DeadLetterAdmin deadLetters, DeadLetterFilter filter, boolean areNamed) {
        List<DeadLetter> found = new ArrayList<>();
        forEach(channel -> found.addAll(deadLetters.listWithoutPayloads(channel, filter)));
        if (hasFailed) {
            throw new StartRefused(
                    "The id may also mean a row of the channel that failed. Leave that out with --channel");
        }
        if (found.isEmpty()) {
            throw new StartRefused("no dead letter has this id, so nothing was corrected: see tailrace dlq list");
        }
        // An event has the same letter id in every subscription.
        Map<String, String> channelsByLetter = found.stream()
                .collect(Collectors.groupingBy(
                        DeadLetter::letterId,
                        LinkedHashMap::new,
                        Collectors.mapping(DeadLetter::channel, Collectors.joining(","))));
        if (channelsByLetter.size() > 1) {
            throw new StartRefused("%d different rows have this id. Give one of these instead: %s"
                    .formatted(
                            channelsByLetter.size(),
                            channelsByLetter.entrySet().stream()
                                    .map(each -> SafeText.singleLine(each.getKey()) + " --channel=" + each.getValue())
                                    .collect(Collectors.joining("; "))));
        }
        if (found.size() > 1 && !areNamed) {
            throw new StartRefused(
                    "The row is a dead letter in several channels. Name those to correct, or all with --channel="
                            + channelsByLetter.get(found.getFirst().letterId()));
        }
        return found;
    }

    List<String> remaining() {
        return List.copyOf(remaining);
    }

    boolean hasFailed() {
        return hasFailed;
    }

    /** Returns the message for an empty result, unless a channel that was not read could make it untrue. */
    String ifAllRead(String message) {
        return hasFailed ? "" : message;
    }

    int exitCode() {
        return hasFailed ? ExitCodes.FAILED : ExitCodes.OK;
    }
}
