package io.tailrace.proof.swarm;

import io.tailrace.contract.name.Topics;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.proof.child.SwarmMain;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

/** Inserts the rows of one round, which use only that round's features. Not thread-safe. */
final class SwarmWorkload {

    enum Feature {
        RETRIES,
        OUTAGES,
        SNOOZES,
        BREAKERS,
        DEAD_LETTERS,
        STOPPED_KEYS,
        RUN_AT,
        LIMITS,
        SCHEDULES,
        SUBSCRIPTIONS,
        WEBHOOKS,
        SHARED_TRANSACTIONS,
        TENANTS,
        RECEIVED
    }

    static final String SCHEDULE = "swarm";

    static final List<String> TENANT_IDS = List.of("tenant-0", "tenant-1");

    private static final int MAX_BURST = 12;

    /** Enough to be parked, and few enough for a round to end within three periods of the rate. */
    private static final int MAX_LIMITED_ROWS = 24;

    /** Enough keys to open a circuit breaker with their second failure. */
    private static final int POLLING_KEYS = 12;

    private static final int MAX_OUTAGE_MS = 20_000;

    /** Enough for a growth to move some of them to another partition. */
    private static final int STOPPED_KEYS = 8;

    /** Counts the commands of {@link #stopKeys} that no executor has dealt with yet. */
    static final String COUNT_UNSTAMPED = """
            SELECT count(*) FROM tailrace.internal_command
            WHERE starts_with(ordering_key, 'stopped-') AND status = 'PENDING' AND place IS NULL""";

    private static final String DECLARE =
            "SELECT tailrace.declare_schedule(?, ?, every => '1 s', ordering_key => ?, payload => ?::json)";

    private final Connection connection;
    private final SwarmLedger ledger;
    private final SwarmSender sender;
    private final Set<Feature> features;
    private final Random random;
    private final Clock clock = Clock.systemUTC();
    private final List<String> keys;
    private final int round;
    private int limitedRows;

    SwarmWorkload(
            Connection connection,
            SwarmLedger ledger,
            SwarmSender sender,
            int round,
            Set<Feature> features,
            Random random)
            throws SQLException {
        this.connection = connection;
        this.ledger = ledger;
        this.sender = sender;
        this.features = features;
        this.random = random;
        this.round = round;
        this.keys = IntStream.rangeClosed(0, random.nextInt(4))
                .mapToObj(i -> "round-" + round + "/" + i)
                .toList();
        if (features.contains(Feature.SCHEDULES)) {
            String payload = new SwarmMain.Script(0, 0, false).toJson();
            SqlRunner.execute(
                    connection, DECLARE, SCHEDULE, SwarmMain.name(false, false, false), keys.getFirst(), payload);
        }
        if (features.contains(Feature.BREAKERS)) {
            insertPolling();
        }
        insertLost();
    }

    /** Inserts a command that only {@code end-lease} can free. */
    private void insertLost() throws SQLException {
        UUID id = new UUID(random.nextLong(), random.nextLong());
        SwarmRow row = new SwarmRow(id, SwarmMain.LOST, "lost-" + round, null, new SwarmMain.Script(0, 0, false));
        row.insertCommand(connection, 0);
        ledger.add(row, Topics.COMMANDS, true);
    }

    /** Inserts commands that open a circuit breaker, and that all snooze when the outage is over. */
    private void insertPolling() throws SQLException {
        var script = new SwarmMain.Script(0, clock.millis() + MAX_OUTAGE_MS, false, true, 0);
        String tenant = uses(Feature.TENANTS, 1) ? TENANT_IDS.getFirst() : null;
        for (int i = 0; i < POLLING_KEYS; i++) {
            UUID id = new UUID(random.nextLong(), random.nextLong());
            SwarmRow row = new SwarmRow(id, SwarmMain.POLLING, "polling-" + round + "/" + i, tenant, script);
            row.insertCommand(connection, 0);
            ledger.add(row, Topics.COMMANDS, true);
        }
    }

    /** Inserts commands and events that die and stop their keys. The rows before them raise their offsets. */
    void stopKeys() throws SQLException {
        insertForStoppedKeys(false);
        insertForStoppedKeys(true);
    }

    void insertBehindStoppedKeys() throws SQLException {
        insertForStoppedKeys(false);
    }

    private void insertForStoppedKeys(boolean rejects) throws SQLException {
        for (int i = 0; i < STOPPED_KEYS; i++) {
            for (String channel : List.of(Topics.COMMANDS, SwarmMain.SUBSCRIPTION)) {
                SwarmRow row = new SwarmRow(
                        new UUID(random.nextLong(), random.nextLong()),
                        SwarmMain.name(false, true, false),
                        "stopped-" + round + "/" + i,
                        null,
                        new SwarmMain.Script(0, 0, rejects));
                if (channel.equals(Topics.COMMANDS)) {
                    row.insertCommand(connection, 0);
                } else {
                    row.insertEvent(connection);
                }
                ledger.add(row, channel, true);
            }
        }
    }

    /** Inserts some rows of one key in one transaction, or sends them as another service. */
    void insertBurst() throws SQLException {
        String key = keys.get(random.nextInt(keys.size()));
        String channel = uses(Feature.SUBSCRIPTIONS, 2) ? SwarmMain.SUBSCRIPTION : Topics.COMMANDS;
        if (uses(Feature.WEBHOOKS, 3)) {
            channel = SwarmMain.HOOKED;
        }
        // Own and received events of one key have no order, so the latter have keys of their own.
        if (uses(Feature.RECEIVED, 2)) {
            key = SwarmSender.KEY_PREFIX + key;
            channel = channel.equals(Topics.COMMANDS) ? SwarmMain.SUBSCRIPTION : channel;
        }
        connection.setAutoCommit(false);
        for (int left = random.nextInt(MAX_BURST); left >= 0; left--) {
            insert(key, channel);
        }
        connection.setAutoCommit(true);
    }

    private void insert(String key, String channel) throws SQLException {
        boolean isEvent = !channel.equals(Topics.COMMANDS);
        UUID id = new UUID(random.nextLong(), random.nextLong());
        boolean stopsKey = uses(Feature.STOPPED_KEYS, 15);
        // The commands of one key go to both a webhook and a handler.
        boolean isHooked = channel.equals(SwarmMain.HOOKED) || (!isEvent && uses(Feature.WEBHOOKS, 2));
        boolean continues = !stopsKey && !isEvent && !isHooked && uses(Feature.DEAD_LETTERS, 10);
        boolean isLimited = uses(Feature.LIMITS, 1) && limitedRows++ < MAX_LIMITED_ROWS;
        String name = isHooked
                ? SwarmMain.hookedName(isLimited)
                : SwarmMain.name(isLimited, stopsKey, uses(Feature.SHARED_TRANSACTIONS, 1));
        String tenant = uses(Feature.TENANTS, 2) ? TENANT_IDS.get(random.nextInt(TENANT_IDS.size())) : null;
        var script = new SwarmMain.Script(
                uses(Feature.RETRIES, 6) ? 1 + random.nextInt(2) : 0,
                uses(Feature.OUTAGES, 10) ? clock.millis() + random.nextInt(3_000) : 0,
                stopsKey || continues,
                uses(Feature.SNOOZES, 10),
                0);
        SwarmRow row = new SwarmRow(id, name, key, tenant, script);
        if (key.startsWith(SwarmSender.KEY_PREFIX)) {
            sender.send(id, name, key, tenant, script.toJson());
            ledger.add(row, channel, true);
        } else if (isEvent) {
            row.insertEvent(connection);
            ledger.add(row, channel, true);
        } else {
            int delayMs = uses(Feature.RUN_AT, 5) ? random.nextInt(3_000) : 0;
            row.insertCommand(connection, delayMs);
            ledger.add(row, channel, delayMs == 0 && !continues);
        }
    }

    private boolean uses(Feature feature, int oneIn) {
        return features.contains(feature) && random.nextInt(oneIn) == 0;
    }

    void finish() throws SQLException {
        SqlRunner.execute(connection, "SELECT tailrace.remove_schedule(?)", SCHEDULE);
    }
}
