package io.tailrace.testing;

import io.tailrace.client.Command;
import io.tailrace.client.CommandState;
import io.tailrace.client.OriginProvider;
import io.tailrace.client.TailraceClient;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.schedule.Occurrence;
import io.tailrace.contract.schedule.Schedule;
import io.tailrace.executor.DeclaredSettings;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.PayloadCodec;
import io.tailrace.executor.payload.Payloads;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Lets application tests inspect published events and scheduled commands, and run their handlers, without Kafka. It
 * needs one connection to a migrated database and leaves no threads running. Failed assertions throw {@link
 * AssertionError}, so any test framework works.
 *
 * <p>This class never opens, commits, rolls back or closes the connection. Handlers run sequentially in the test's
 * transaction, each in a savepoint, so a final rollback undoes everything. Runs use the same SQL functions and rules as
 * an executor, except that retry delays have no jitter.
 *
 * <p>Not thread-safe.
 */
public final class TailraceTesting {

    /** Nothing connects to these addresses. */
    private static final TailraceConfig DEFAULTS = ConfigReader.readOrThrow(Map.of(
            "namespace", "test",
            "source", Map.of("database", "unused", "user", "unused"),
            "kafka", Map.of("bootstrap-servers", "unused.invalid:9092")));

    private final Connection connection;
    private final PayloadCodec codec;
    private final TailraceClient client;
    private final Rows queries;
    private final ContractCheck contracts;
    private final TestExecutor executor;
    private final TestInbound inbound;
    private final TestSchedules schedules;
    private final TestSubscriptions subscriptions;
    private final TestTransactions transactions;
    private final boolean drainEvents;
    private final TestClock clock = new TestClock();

    private TailraceTesting(Builder builder) {
        TableNames tables = builder.tables;
        OrmSession session = builder.session;
        Handlers handlers = session == null ? builder.handlers : FlushInterceptor.addTo(builder.handlers, session);
        TailraceConfig config = DeclaredSettings.apply(builder.config, handlers);
        this.connection = builder.connection;
        this.transactions = builder.transactions;
        this.drainEvents = builder.drainEvents;
        this.codec = handlers.payloadCodec().orElse(Payloads.DEFAULT_CODEC);
        this.client =
                TailraceClient.builder().tables(tables).origin(builder.origin).build();
        this.queries = new Rows(tables);
        this.inbound = new TestInbound(connection, config, queries);
        this.contracts = new ContractCheck(
                Objects.requireNonNullElse(builder.contracts, config.contracts().contracts())
                        .withRounding(config.contracts().rounding()),
                queries);
        this.subscriptions = new TestSubscriptions(handlers.events(), config.subscriptions());
        var runner = new TestRowRunner(connection, queries, handlers, tables, config.executor(), subscriptions, clock);
        this.executor = new TestExecutor(handlers, runner, transactions, session);
        this.schedules = new TestSchedules(
                connection,
                tables,
                Stream.concat(builder.handlers.schedules().stream(), builder.schedules.stream())
                        .toList());
    }

    /** Creates an instance with the default table names and no handlers, for inspecting events and commands. */
    public static TailraceTesting on(Connection connection) {
        return builder(connection).build();
    }

    /** Creates an instance with the default table names and the given handlers. */
    public static TailraceTesting on(Connection connection, Handlers handlers) {
        return builder(connection).handlers(handlers).build();
    }

    /** Returns a builder for an instance with custom settings. */
    public static Builder builder(Connection connection) {
        return new Builder(connection);
    }

    /**
     * Creates the schema {@code tailrace_testing} with the functions that {@link #setClock} needs.
     *
     * <p>Otherwise the schema is created on first use, in the test's transaction, which blocks parallel tests on the
     * same database. Call this method and commit before starting such tests.
     */
    public static void install(Connection connection) throws SQLException {
        SqlClock.install(connection);
    }

    /** Returns the commands visible to this connection, in insertion order. */
    public Found<ScheduledCommand> scheduled() throws SQLException {
        return new Found<>("command scheduled", executor.read(() -> queries.commands(connection)));
    }

    /** Returns the scheduled commands with the given name. */
    public Found<ScheduledCommand> scheduled(String name) throws SQLException {
        return scheduled().named(name);
    }

    /** Returns the payloads of the commands with the name and version of the type's {@code @TailraceCommand}. */
    public <T> FoundPayloads<T, ScheduledCommand> scheduled(Class<T> type) throws SQLException {
        return FoundPayloads.ofCommands(scheduled(), type, codec);
    }

    /** Returns a command's state as the application would read it, or empty if no command has this id. */
    public Optional<CommandState> commandState(UUID id) throws SQLException {
        return executor.read(() -> client.commands().state(connection, id));
    }

    /**
     * Returns the outbox rows visible to this connection, in insertion order. Events sent as WAL messages are not
     * included, nor are those of {@link #receive(ProducerRecord)}. Fails if an event breaks its {@linkplain
     * Builder#contracts contract}, as {@link #drain()} does.
     */
    public Found<PublishedEvent> published() throws SQLException {
        return new Found<>("event published", executor.read(() -> {
            contracts.assertKept(connection);
            return inbound.withoutReceived(queries.events(connection));
        }));
    }

    /** Returns the published events with the given name. */
    public Found<PublishedEvent> published(String name) throws SQLException {
        return published().named(name);
    }

    /** Returns the payloads of the events with the name and version of the type's {@code @TailraceEvent}. */
    public <T> FoundPayloads<T, PublishedEvent> published(Class<T> type) throws SQLException {
        return FoundPayloads.ofEvents(published(), type, codec);
    }

    /**
     * Receives another service's record as an executor does, by the {@code inbound} of the {@linkplain Builder#config
     * configuration}. The next {@link #drain()} handles its event. No registry is asked, so give an encoded value as JSON.
     *
     * @param record has partition 0 and the clock's time, unless it states others
     * @return the event with its name, key and id; empty if the record is dropped, for example as a repeat
     * @throws AssertionError if the record is unreadable
     * @throws IllegalArgumentException if no inbound has the record's topic
     */
    public Found<PublishedEvent> receive(ProducerRecord<byte[], byte[]> record) throws SQLException {
        Instant time = now();
        return new Found<>("event received", executor.read(() -> inbound.receive(record, time)));
    }

    /** Like {@link #receive(ProducerRecord)}, for a record of UTF-8 texts. A null value is a tombstone. */
    public Found<PublishedEvent> receive(
            String topic, @Nullable String key, @Nullable String value, Map<String, String> headers)
            throws SQLException {
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, utf8(key), utf8(value));
        headers.forEach((name, text) -> record.headers().add(name, utf8(text)));
        return receive(record);
    }

    private static byte @Nullable [] utf8(@Nullable String text) {
        return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Handles due commands and events until none is left, including those that the handlers write. {@link
     * Builder#drainEvents} can leave the events out.
     *
     * <p>Commands run in order of due time, by the test clock. Each subscription then gets its events in insertion
     * order. A row that waits for a retry blocks later rows of its key.
     * Rows that are paused or have no handler stay pending, so that the test can inspect them.
     * After {@link #startSchedules}, it also inserts the commands of schedules that are due.
     *
     * @return the runs, in order
     * @throws IllegalStateException if the connection is in autocommit mode, or rows are still due after 1,000
     *     rounds
     * @throws SQLException if the transaction is no longer usable
     */
    public Found<Run> drain() throws SQLException {
        return drain(drainEvents);
    }

    private Found<Run> drain(boolean withEvents) throws SQLException {
        requireTransaction();
        Instant start = now();
        return executor.drain(() -> schedules.insertDue(start), () -> {
            contracts.assertKept(connection);
            List<Rows.Due> due = new ArrayList<>(queries.findDue(connection, clock.fixedTime()));
            if (withEvents) {
                due.addAll(subscriptions.findDue(connection, queries, now()));
            }
            return due;
        });
    }

    /** Like {@link #drain()}, but leaves the events for a later call. */
    public Found<Run> drainCommands() throws SQLException {
        return drain(false);
    }

    /**
     * Schedules a command and runs it, even if it is not due.
     *
     * @throws IllegalStateException see {@link #run(UUID)}
     */
    public Run run(Command command) throws SQLException {
        requireTransaction();
        return run(transactions.access(() -> client.commands().schedule(connection, command)));
    }

    /**
     * Runs one command, even if it is not due.
     *
     * @throws IllegalStateException if the command does not exist, is finished, has no handler, or waits behind another
     *     command of its key
     */
    public Run run(UUID id) throws SQLException {
        requireTransaction();
        return executor.runCommand(transactions
                .access(() -> queries.findById(connection, id))
                .orElseThrow(() -> new IllegalStateException("there is no command " + id)));
    }

    /**
     * Runs a schedule's command once, as a manual occurrence that is due at the clock's time.
     *
     * @throws IllegalStateException if no schedule has this name; see also {@link #run(UUID)}
     */
    public Run runSchedule(String name) throws SQLException {
        requireTransaction();
        return run(transactions.access(() -> schedules.insert(new Occurrence(name, now(), true))));
    }

    /**
     * Starts all schedules at the clock's time, so that {@link #drain} runs them at their later times. If the clock
     * passes several of them between two drains, the schedule's rule for missed runs applies.
     *
     * @throws IllegalStateException if no schedule is declared
     */
    public void startSchedules() throws SQLException {
        schedules.start(now());
    }

    private Instant now() throws SQLException {
        Instant fixedTime = clock.fixedTime();
        return fixedTime == null ? transactions.access(() -> queries.now(connection)) : fixedTime;
    }

    /**
     * Hides the rows that exist now from all lists and from {@link #drain()}. Call it when a test begins on a database
     * where others have committed rows. Those that failed in this instance no longer block their keys.
     */
    public void ignoreExistingRows() throws SQLException {
        transactions.access(executor.runner()::ignoreExistingRows);
    }

    /**
     * Prepares this instance for another test, after the rollback. The clock follows the system clock again, and
     * schedules stop.
     */
    public void reset() {
        clock.set(null);
        executor.runner().reset();
        schedules.reset();
        inbound.reset();
    }

    /** Returns the clock to pass to the code under test. It follows the system clock until it is set. */
    public Clock clock() {
        return clock;
    }

    /**
     * Freezes the clock at the given instant, which may be in the past.
     *
     * <p>The clock determines which commands are due and when retry delays start. In handlers, the SQL functions {@code
     * now()} and {@code clock_timestamp()} follow it, and so do scheduled delays. As a side effect, an unqualified
     * {@code CREATE} in a handler uses the schema {@code tailrace_testing}.
     */
    public void setClock(Instant instant) throws SQLException {
        transactions.access(() -> SqlClock.install(connection));
        clock.set(instant);
    }

    /** Advances and freezes the clock. A clock that was never set starts from the database's current time. */
    public void advance(Duration time) throws SQLException {
        setClock(now().plus(time));
    }

    /**
     * Runs application code with SQL {@code now()} and scheduled delays following the test clock. Outside this method
     * and handlers, commands are scheduled relative to the real time.
     */
    public <T> T atClock(Work<T> work) throws Exception {
        Instant fixedTime = clock.fixedTime();
        if (fixedTime == null) {
            return work.over(connection);
        }
        return SqlClock.withOffset(
                connection, Duration.between(queries.now(connection), fixedTime), () -> work.over(connection));
    }

    /**
     * Application code for {@link TailraceTesting#atClock} to run.
     *
     * @param <T> the result type
     */
    @FunctionalInterface
    public interface Work<T> {

        /** Runs the code on the test's connection. */
        T over(Connection connection) throws Exception;
    }

    private void requireTransaction() throws SQLException {
        if (transactions.access(connection::getAutoCommit)) {
            throw new IllegalStateException(
                    "the connection is in autocommit mode, but commands must run in a transaction; call setAutoCommit(false) first");
        }
    }

    /** Configures a {@link TailraceTesting}. Not thread-safe. */
    public static final class Builder {

        private final Connection connection;
        private TableNames tables = TableNames.DEFAULT;
        private @Nullable OrmSession session;
        private Handlers handlers = Handlers.none();
        private List<Schedule> schedules = List.of();
        private OriginProvider origin = () -> Origin.NONE;
        private TailraceConfig config = DEFAULTS;
        private @Nullable Contracts contracts;
        private boolean drainEvents = true;
        private TestTransactions transactions = new TestTransactions() {};

        private Builder(Connection connection) {
            this.connection = Objects.requireNonNull(connection, "connection");
        }

        /** Sets the schema and table names. Defaults to {@link TableNames#DEFAULT}. */
        public Builder tables(TableNames names) {
            this.tables = names;
            return this;
        }

        /** Sets the handlers, including their interceptors and upcasters. */
        public Builder handlers(Handlers all) {
            this.handlers = all;
            return this;
        }

        /** Sets the schedules that exist beside those of the handlers, such as those of a configuration file. */
        public Builder schedules(List<Schedule> declared) {
            this.schedules = List.copyOf(declared);
            return this;
        }

        /** Sets the origin of commands that {@link TailraceTesting#run(Command)} schedules. */
        public Builder origin(OriginProvider provider) {
            this.origin = provider;
            return this;
        }

        /** Sets the retry policies and the handler timeout. The defaults are the same as an executor's. */
        public Builder executor(ExecutorConfig settings) {
            this.config = config.with(settings);
            return this;
        }

        /** Replaces tables, schedules, subscriptions, inbounds, contracts and executor settings. No connection is used. */
        public Builder config(TailraceConfig settings) {
            this.config = settings;
            return tables(settings.sources().getFirst().tables()).schedules(settings.schedules());
        }

        /** Checks events against the contracts in a directory or {@code classpath:} location, as a router does. */
        public Builder contracts(String location) {
            this.contracts = ContractCheck.load(location);
            return this;
        }

        /** Sets whether {@link TailraceTesting#drain()} runs event handlers. By default it does. */
        public Builder drainEvents(boolean enabled) {
            this.drainEvents = enabled;
            return this;
        }

        /** Lets a framework supply the transactions. */
        public Builder transactions(TestTransactions supplied) {
            this.transactions = supplied;
            return this;
        }

        /** Sets the ORM session through which the handlers write. Each run detaches the test's entities. */
        public Builder session(OrmSession ormSession) {
            this.session = ormSession;
            return this;
        }

        /** Creates the instance. */
        public TailraceTesting build() {
            return new TailraceTesting(this);
        }
    }
}
