package io.tailrace.localservers;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** An embedded PostgreSQL and Kafka broker that start in parallel and close together. */
public record EmbeddedStack(EmbeddedPostgres postgres, EmbeddedBroker broker) implements AutoCloseable {

    /** Starts both with their data in the subdirectories {@code postgres} and {@code kafka}. Port 0 selects a free port. */
    public static EmbeddedStack start(Path directory, int postgresPort, int brokerPort, boolean stopOnExit) {
        return start(
                EmbeddedPostgres.builder()
                        .dataDirectory(directory.resolve("postgres"))
                        .port(postgresPort)
                        .stopOnExit(stopOnExit),
                EmbeddedBroker.builder()
                        .dataDirectory(directory.resolve("kafka"))
                        .port(brokerPort)
                        .stopOnExit(stopOnExit));
    }

    /** Starts both. If one fails to start, the other is closed. */
    public static EmbeddedStack start(EmbeddedPostgres.Builder postgres, EmbeddedBroker.Builder broker) {
        return start(postgres::start, broker, _ -> {});
    }

    /**
     * Starts both, and prepares PostgreSQL on another thread as soon as it is up. If one of these fails, both are closed.
     */
    public static EmbeddedStack start(
            Supplier<EmbeddedPostgres> postgres, EmbeddedBroker.Builder broker, Consumer<EmbeddedPostgres> prepare) {
        CompletableFuture<EmbeddedPostgres> database = new CompletableFuture<>();
        CompletableFuture<Void> prepared = CompletableFuture.runAsync(() -> {
            database.complete(postgres.get());
            prepare.accept(database.join());
        });
        EmbeddedBroker kafka = null;
        try {
            kafka = broker.start();
            prepared.join();
            return new EmbeddedStack(database.join(), kafka);
        } catch (CompletionException e) {
            closeBoth(prepared, database, kafka);
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        } catch (RuntimeException | Error e) {
            closeBoth(prepared, database, kafka);
            throw e;
        }
    }

    @Override
    public void close() {
        try {
            broker.close();
        } finally {
            postgres.close();
        }
    }

    private static void closeBoth(
            CompletableFuture<Void> prepared,
            CompletableFuture<EmbeddedPostgres> database,
            @Nullable EmbeddedBroker kafka) {
        if (kafka != null) {
            kafka.close();
        }
        prepared.handle((_, _) -> true).join();
        if (database.isDone()) {
            database.join().close();
        }
    }
}
