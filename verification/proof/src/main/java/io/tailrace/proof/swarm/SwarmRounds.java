package io.tailrace.proof.swarm;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.localservers.harness.TopicScan;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.ProofAbortedException;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.load.EnumCounts;
import io.tailrace.proof.swarm.SwarmOperator.Action;
import io.tailrace.proof.swarm.SwarmWorkload.Feature;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs rounds of rows and actions. After each, the trouble ends and every key must move again. No upkeep runs, because
 * it would repair a stranded key and so hide it. Not thread-safe.
 */
public final class SwarmRounds {

    private static final int STEPS = 24;
    private static final int MAX_REST_MS = 350;
    private static final int ROUNDS_PER_DECK_OF_ACTIONS = 3;

    private final Testbed testbed;
    private final Runnable supervise;
    private final Random random;
    private final EnumCounts<Action> performed = new EnumCounts<>(Action.class);
    private final Deque<SwarmDowntime> downtimes = new ArrayDeque<>();

    /**
     * @param testbed with a running engine, a router that has the {@link SwarmContracts}, and no executor
     * @param supervise throws if the proof cannot go on
     */
    public SwarmRounds(Testbed testbed, long seed, Runnable supervise) {
        this.testbed = testbed;
        this.supervise = supervise;
        this.random = new Random(seed);
    }

    /** Adds a downtime to the first round that has none yet. */
    public void add(SwarmDowntime downtime) {
        downtimes.add(downtime);
    }

    /** Ends early if a round leaves rows behind, because each later round would wait for them too. */
    public void run(int rounds, ProofResult verdict) throws SQLException {
        try (Connection connection = testbed.sql.connect();
                SwarmSender sender = new SwarmSender(testbed)) {
            SwarmLedger ledger = new SwarmLedger(connection);
            SwarmContracts.insertViolation(connection, ledger);
            List<String> channels;
            try (SwarmOperator operator =
                    new SwarmOperator(testbed, connection, ledger, sender, new Random(random.nextLong()))) {
                Deque<List<Feature>> featureHands = new ArrayDeque<>();
                Deque<List<Action>> actionHands = new ArrayDeque<>();
                // A rename waits for sessions to end and for two JVMs to start, which would slow a short run down.
                Action[] allowed = Stream.of(Action.values())
                        .filter(action -> action != Action.RENAME || rounds > ROUNDS_PER_DECK_OF_ACTIONS)
                        .toArray(Action[]::new);
                int round = 0;
                do {
                    List<Feature> features = deal(featureHands, Feature.values(), 2);
                    List<Action> actions = deal(actionHands, allowed, ROUNDS_PER_DECK_OF_ACTIONS);
                    testbed.log(
                            "Round %d of %d: %s with %s".formatted(++round, rounds, names(features), names(actions)));
                    play(
                            new SwarmWorkload(connection, ledger, sender, round, Set.copyOf(features), random),
                            operator,
                            actions);
                    ledger.adoptOtherCommands();

                } while (drain(operator) && round < rounds);
                verdict.put("swarmRounds", round);
                channels = operator.allChannels();
            }
            verdict.put("swarmReceived", sender.sent());
            verdict.put("swarmActions", performed.byKey());
            LateSubscription.addChecks(testbed, ledger, supervise, verdict);
            SwarmContracts.addCheck(testbed, supervise, verdict);
            readDeadLetters(ledger, channels);
            ledger.addChecks(verdict);
        }
    }

    /** Reads the topics themselves, which still have the dead letters that were replayed, discarded or erased. */
    private void readDeadLetters(SwarmLedger ledger, List<String> channels) throws SQLException {
        List<Headers> letters = new ArrayList<>();
        try (TopicScan scan = testbed.scan(
                channels.stream().map(testbed.config.topicNames()::deadLetters).toList())) {
            testbed.readToEnd(scan, record -> {
                if (record.value() != null) {
                    letters.add(KafkaHeaders.fromKafka(record.headers()));
                }
            });
        }
        for (Headers letter : letters) {
            ledger.addDeadLetter(
                    letter.text(HeaderName.CE_ID).orElseThrow(),
                    letter.text(HeaderName.REASON).orElse(""));
        }
    }

    private void play(SwarmWorkload workload, SwarmOperator operator, List<Action> actions) throws SQLException {
        int downtimeStep = downtimes.isEmpty() ? -1 : STEPS / 3 + random.nextInt(STEPS / 3);
        for (int step = 0; step < STEPS; step++) {
            if (step == downtimeStep) {
                playDowntime(downtimes.remove(), workload, operator);
            }
            // The last steps insert nothing, because a new row can wake a stranded key.
            if (step == 0 || (step < STEPS * 2 / 3 && random.nextBoolean())) {
                workload.insertBurst();
            }
            Action action = actions.get(random.nextInt(actions.size()));
            if (operator.perform(action)) {
                performed.add(action);
            }
            Wait.millis(random.nextInt(MAX_REST_MS));
        }
        workload.finish();
        operator.endTrouble();
    }

    /** Some keys have a row at each stage: one waits in the router, the next is unread, and the last is still in the WAL. */
    private void playDowntime(SwarmDowntime downtime, SwarmWorkload workload, SwarmOperator operator)
            throws SQLException {
        workload.stopKeys();
        testbed.requireInTime(
                testbed.awaitZero(SwarmWorkload.COUNT_UNSTAMPED, supervise), "The stopped keys' commands did not run");
        operator.killExecutors();
        workload.insertBehindStoppedKeys();
        workload.insertBurst();
        downtime.stopParts();
        workload.insertBehindStoppedKeys();
        workload.insertBurst();
        downtime.changeAndStartParts();
        operator.startExecutors();
        operator.awaitExecutors();
    }

    private boolean drain(SwarmOperator operator) throws SQLException {
        return testbed.awaitZero(SwarmLedger.COUNT_OPEN, () -> {
            supervise.run();
            operator.requireExecutorsAlive();
            try {
                operator.replayAll();
                operator.leases().endLost();
            } catch (SQLException e) {
                throw new ProofAbortedException(e);
            }
        });
    }

    /** Takes the next hand. All values are dealt to so many rounds, so that even a short run leaves none out. */
    private <T> List<T> deal(Deque<List<T>> hands, T[] all, int rounds) {
        if (hands.isEmpty()) {
            List<T> deck = new ArrayList<>(List.of(all));
            Collections.shuffle(deck, random);
            for (int i = 0; i < rounds; i++) {
                hands.add(deck.subList(i * all.length / rounds, (i + 1) * all.length / rounds));
            }
        }
        return hands.remove();
    }

    private static String names(List<? extends Enum<?>> values) {
        return values.stream().map(EnumCounts::key).collect(Collectors.joining(", "));
    }
}
