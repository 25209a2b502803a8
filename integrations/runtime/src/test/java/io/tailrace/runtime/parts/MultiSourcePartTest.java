package io.tailrace.runtime.parts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.runtime.config.ConfigFile;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests that the failed part of one source is restarted without affecting other sources. */
class MultiSourcePartTest {

    private static final Duration RESTART_INTERVAL = Duration.ofMillis(20);

    private final FakePartFactory healthy = new FakePartFactory();
    private final FakePartFactory failing = new FakePartFactory();
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    @BeforeEach
    void attachAppender() {
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        logger().addAppender(log);
    }

    @AfterEach
    void detachAppender() {
        logger().detachAppender(log);
    }

    @Test
    void retriesRefusedStartAndLogsEachReasonOnce() {
        failing.refusal = "slot is gone, the log ends at 0/1A2B now";
        try (Part parts = parts()) {
            parts.start();
            awaitRestarts(failing, 3);
            failing.refusal = "slot is gone, the log ends at 0/FF00 now";
            awaitRestarts(failing, 3);
            assertThat(logged()).containsExactly(refusalMessage("slot is gone, the log ends at 0/1A2B now"));
            assertThat(parts.health().state()).isEqualTo(State.WAITING);
            assertThat(parts.health().detail()).startsWith("source ailing is failed refused: slot is gone");

            failing.refusal = "the publication is gone";
            awaitRestarts(failing, 3);
            failing.refusal = null;
            await().until(() -> parts.health().isReady());
            awaitRestartLogged();
            assertThat(logged())
                    .containsExactly(
                            refusalMessage("slot is gone, the log ends at 0/1A2B now"),
                            refusalMessage("the publication is gone"),
                            "The engine of source ailing has restarted");
            assertThat(healthy.created).as("instances of the healthy source").hasSize(1);
            assertThat(failing.created.subList(0, failing.created.size() - 1))
                    .as("refused instances")
                    .allMatch(part -> part.isClosed);
        }
        assertThat(healthy.created).allMatch(part -> part.isClosed);
        assertThat(failing.created).allMatch(part -> part.isClosed);
    }

    @Test
    void restartsPartThatFailsAfterStart() {
        try (Part parts = parts()) {
            parts.start();
            failing.created.get(0).health = new Health(State.FAILED, "it has said so");
            await().until(() -> failing.created.size() > 1 && parts.health().isReady());
            awaitRestartLogged();
            assertThat(logged()).containsExactly("The engine of source ailing has restarted");
            failing.created.get(1).health = new Health(State.WAITING, "for the database");
            await().until(() -> parts.health().detail().contains("ailing is waiting"));
            int created = failing.created.size();
            failing.created.get(1).health = new Health(State.READY, "");
            await().until(() -> parts.health().isReady());
            assertThat(failing.created).as("a waiting part is not restarted").hasSize(created);
        }
    }

    @Test
    void showsWhatAReadySourceReports() {
        Health combined = MultiSourcePart.combineHealth(
                Map.of("shop", Health.ready(), "billing", new Health(State.READY, "inbound shop: topic orders waits")));
        assertThat(combined)
                .isEqualTo(new Health(State.READY, "source billing is ready inbound shop: topic orders waits"));
    }

    @Test
    void retriesWhenFactoryThrows() {
        failing.refusal = "mend me";
        try (Part parts = parts()) {
            parts.start();
            failing.failsToCreate = true;
            await().until(() -> parts.health().detail().contains("no such file"));
            failing.failsToCreate = false;
            failing.refusal = null;
            await().until(() -> parts.health().isReady());
            awaitRestartLogged();
            assertThat(logged())
                    .containsExactly(
                            refusalMessage("mend me"),
                            "The engine of source ailing failed unexpectedly, other sources continue",
                            "The engine of source ailing has restarted");
        }
    }

    @Test
    void hangingStartDoesNotBlockClose() {
        failing.refusal = "mend me";
        Part parts = parts();
        parts.start();
        failing.hangs = true;
        failing.refusal = null;
        await().until(() -> failing.created.stream().anyMatch(part -> part.isHanging));
        parts.close();
        assertThat(failing.created).allMatch(part -> part.isClosed);
        assertThat(parts.health().state()).isEqualTo(State.STOPPED);
    }

    @Test
    void doesNotRetryIfAllSourcesAreRefused() {
        failing.refusal = "mend me";
        healthy.refusal = "and me";
        Part parts = parts();
        assertThatThrownBy(parts::start)
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("source fine: and me")
                .hasMessageContaining("source ailing: mend me");
        assertThat(parts.health().state()).isEqualTo(State.FAILED);
        assertThat(Thread.getAllStackTraces().keySet())
                .extracting(Thread::getName)
                .doesNotContain("tailrace-engine-restart");
        parts.close();
    }

    private static String refusalMessage(String text) {
        return "The engine of source ailing refused to start, other sources continue; retrying every 0 s: " + text;
    }

    private static void awaitRestarts(FakePartFactory factory, int starts) {
        int expected = factory.created.size() + starts;
        await().until(() -> factory.created.size() >= expected);
    }

    /** The supervisor logs a restart after the health has changed. */
    private void awaitRestartLogged() {
        await().until(() -> logged().contains("The engine of source ailing has restarted"));
    }

    private List<String> logged() {
        return List.copyOf(log.list).stream()
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
    }

    private static TailraceConfig config() {
        return ConfigFile.read("of the test", """
                namespace: app
                sources:
                  - {database: fine, user: u}
                  - {database: ailing, user: u}
                kafka: {bootstrap-servers: "nowhere:9092"}
                """);
    }

    private Part parts() {
        return MultiSourcePart.of(
                config(), one -> (one.source().name().equals("fine") ? healthy : failing).create(), RESTART_INTERVAL);
    }

    private static Logger logger() {
        return (Logger) LoggerFactory.getLogger(SourceSupervisor.class);
    }

    /** Creates the fake parts of one source. */
    private static final class FakePartFactory {

        private final List<FakePart> created = new CopyOnWriteArrayList<>();
        private volatile @Nullable String refusal;
        private volatile boolean hangs;
        private volatile boolean failsToCreate;

        Part create() {
            if (failsToCreate) {
                throw new IllegalStateException("no such file");
            }
            FakePart part = new FakePart(this);
            created.add(part);
            return part;
        }
    }

    private static final class FakePart implements Part {

        private final FakePartFactory factory;
        private final CountDownLatch closing = new CountDownLatch(1);
        private volatile Health health = new Health(State.NEW, "");
        private volatile boolean isClosed;
        private volatile boolean isHanging;

        FakePart(FakePartFactory factory) {
            this.factory = factory;
        }

        @Override
        public String name() {
            return "engine";
        }

        @Override
        public void start() {
            String refusal = factory.refusal;
            if (refusal != null) {
                throw new StartRefused(refusal);
            }
            if (factory.hangs) {
                isHanging = true;
                try {
                    closing.await();
                } catch (InterruptedException e) {
                    throw new AssertionError(e);
                }
                return;
            }
            health = Health.ready();
        }

        @Override
        public Health health() {
            return health;
        }

        @Override
        public void close() {
            isClosed = true;
            health = new Health(State.STOPPED, "");
            closing.countDown();
        }
    }
}
