package io.tailrace.benchmarks.contender;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.CdcEngine;
import io.tailrace.engine.EngineMetrics;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.RowContext;
import io.tailrace.localservers.Directories;
import io.tailrace.localservers.harness.ConfigTree;
import io.tailrace.operations.upkeep.Upkeep;
import io.tailrace.router.OutboxRouter;
import java.net.URI;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Runs parts of Tailrace in one JVM for a benchmark, with the default configuration and any overrides. */
public final class TailracePipeline implements ContenderPipeline {

    private final Path stores = Directories.createTemporary("tailrace-benchmark-stores-");
    private final List<Part> parts = new ArrayList<>();
    private final List<SimpleMeterRegistry> registries = new ArrayList<>();
    private final ConfigTree file;
    private final String workers;
    /** Counts the rows that the last part has finished. */
    private LongSupplier delivered = () -> 0;

    private volatile boolean halted;

    public TailracePipeline(ServerAddresses servers, BenchmarkDatabase database, Map<String, ?> settings) {
        file = new ConfigTree(servers.postgresPort(), database.name(), servers.bootstrapServers())
                .set("router.instance-id", "bench");
        settings.forEach(file::set);
        workers = Objects.toString(settings.get("executor.workers"), HttpClientPipeline.DEFAULT_THREADS);
        file.set("router.state-directory", stores.toString());
    }

    /** Adds a limit on the benchmark's command, with keys such as {@code rate}. */
    public TailracePipeline withLimit(Map<String, String> keys) {
        file.set("limits.measured.commands", List.of(CommandWork.NAME));
        keys.forEach((key, value) -> file.set("limits.measured." + key, value));
        return this;
    }

    /** Adds a signed webhook for the benchmark's command, and a subscription with the same webhook and as many workers. */
    TailracePipeline withWebhooks(int receiverPort) {
        URI receiver = HttpClientPipeline.receiverUri(receiverPort);
        setWebhook("executor.webhooks." + CommandWork.WEBHOOK_NAME, receiver);
        setWebhook("subscriptions.partner.webhook", receiver);
        file.set("subscriptions.partner.events", List.of("sales.order-placed"));
        file.set("subscriptions.partner.workers", workers);
        return this;
    }

    private void setWebhook(String section, URI uri) {
        file.set(section + ".url", uri.toString())
                .set(section + ".allow-private", "true")
                .set(section + ".secret", "whsec_" + Base64.getEncoder().encodeToString(new byte[32]));
    }

    /** Adds the contracts of the {@link EventKind}s, and publishes the one that is encoded. */
    TailracePipeline withContracts(String registryUrl) {
        file.set("contracts.directory", BenchmarkContracts.DIRECTORY)
                .set("contracts.registry.url", registryUrl)
                .set("contracts.registry.topics", List.of(EventKind.ENCODED.topic()));
        BenchmarkContracts.publish(config());
        return this;
    }

    /** Adds the other service's topic, and a subscription for its events. */
    TailracePipeline withInbound() {
        file.set("inbound.shop.topics", List.of(ReceivedEvents.TOPIC))
                .set(
                        "subscriptions." + ReceivedEvents.SUBSCRIPTION + ".events",
                        List.of(ReceivedEvents.NAME, ReceivedEvents.SHARED_NAME));
        return this;
    }

    /** The engine counts a row when its batch is committed. */
    public TailracePipeline withEngine() {
        SimpleMeterRegistry registry = newRegistry();
        parts.add(new CdcEngine(config(), registry, Clock.systemUTC(), () -> halted = true));
        delivered = () -> count(registry.find(EngineMetrics.PREFIX + "rows").counter());
        return this;
    }

    /** The router counts a row up to 200 ms before it is committed. */
    public TailracePipeline withRouter() {
        SimpleMeterRegistry registry = newRegistry();
        parts.add(new OutboxRouter(config(), registry, Clock.systemUTC()));
        Collection<Counter> routed = registry.get("tailrace.router.routed").counters();
        delivered = () -> routed.stream().mapToLong(TailracePipeline::count).sum();
        return this;
    }

    public TailracePipeline withExecutor() {
        return withExecutor(Optional.empty());
    }

    TailracePipeline withExecutor(Optional<Noise> noise) {
        Handlers.Builder handlers =
                Handlers.builder().add(new ReminderHandler(false, noise)).add(new ReminderHandler(true, noise));
        noise.ifPresent(noisy -> {
            handlers.add(new HangingHandler(noisy));
            String webhook = "executor.webhooks." + Noise.WEBHOOK;
            file.set(webhook + ".url", noisy.receiver().toString()).set(webhook + ".allow-private", "true");
        });
        return withExecutor(handlers.build());
    }

    /** Adds an executor with a subscription too. Call it before the other parts are added, because it changes the settings. */
    TailracePipeline withSharingHandlers() {
        FlakyRows.SETTINGS.forEach(file::set);
        file.set("subscriptions." + FlakyRows.SUBSCRIPTION + ".events", List.of("sales.order-placed"));
        return withExecutor(Handlers.builder()
                .add(new ReminderHandler(false, Optional.empty()))
                .add(new ReminderHandler(true, Optional.empty()))
                .add(new InvoiceHandler(FlakyRows.SUBSCRIPTION, true))
                .build());
    }

    public TailracePipeline withExecutor(Handlers handlers) {
        SimpleMeterRegistry registry = newRegistry();
        parts.add(new CommandExecutor(config(), handlers, registry, Clock.systemUTC()));
        delivered = () -> registry.find("tailrace.executor.processed").tag("outcome", "completed").counters().stream()
                .mapToLong(TailracePipeline::count)
                .sum();
        return this;
    }

    /** Adds upkeep, which runs beside the executor of {@code tailrace run} and of an application. */
    TailracePipeline withUpkeep() {
        parts.add(new Upkeep(config(), newRegistry(), Clock.systemUTC()));
        return this;
    }

    @Override
    public void start() {
        parts.forEach(Part::start);
    }

    /** A temporary outage does not fail the run. It adds to the measured time. */
    @Override
    public long delivered() {
        for (Part part : parts) {
            if (halted || part.health().state() == Health.State.FAILED) {
                throw new IllegalStateException("benchmark aborted: the " + part.name() + " is " + part.health());
            }
        }
        return delivered.getAsLong();
    }

    @Override
    public void close() {
        Collections.reverse(parts);
        parts.forEach(Part::close);
        Directories.delete(stores);
    }

    /** Sums a counter or gauge over all its tags. */
    public double meter(String name) {
        return registries.stream()
                .flatMap(registry -> registry.find(name).meters().stream())
                .mapToDouble(meter -> meter.measure().iterator().next().getValue())
                .sum();
    }

    private SimpleMeterRegistry newRegistry() {
        SimpleMeterRegistry added = new SimpleMeterRegistry();
        registries.add(added);
        return added;
    }

    private static long count(@Nullable Counter counter) {
        return counter == null ? 0 : (long) counter.count();
    }

    private TailraceConfig config() {
        return ConfigReader.readOrThrow(file.root());
    }

    private record HangingHandler(Noise noise) implements CommandHandler {

        @Override
        public Set<String> names() {
            return Set.of(Noise.HANGING);
        }

        @Override
        public Result handle(CommandContext command) {
            noise.hang();
            return Result.success();
        }
    }

    private record ReminderHandler(boolean sharesTransaction, Optional<Noise> noise) implements CommandHandler {

        @Override
        public Set<String> names() {
            return Set.of(sharesTransaction ? CommandWork.SHARED_NAME : CommandWork.NAME);
        }

        @Override
        public Result handle(CommandContext command) throws SQLException {
            String key = command.orderingKey().orElse("");
            if (key.startsWith(Noise.FAILING_KEY)) {
                return Result.unavailable("the tenant's receiver", Noise.RETRY_AFTER);
            }
            noise.ifPresent(noisy -> noisy.delayIfSlow(key));
            return run(command, command.connection());
        }
    }

    private record InvoiceHandler(String subscription, boolean sharesTransaction) implements EventHandler {
        @Override
        public Result handle(EventContext event) throws SQLException {
            return run(event, event.connection());
        }
    }

    private static Result run(RowContext row, Connection connection) throws SQLException {
        byte[] payload = row.payload().orElseThrow().array();
        String key = row.orderingKey().orElse("");
        FlakyRows.failIfDue(key, RowNumber.find(payload), row.attempt());
        CommandWork.run(connection, payload, key);
        return Result.success();
    }
}
