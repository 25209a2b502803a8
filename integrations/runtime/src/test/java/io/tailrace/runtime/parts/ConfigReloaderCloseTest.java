package io.tailrace.runtime.parts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.runtime.config.ConfigFile;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Closes a reloader while its listener is applying new routes. */
@Timeout(120)
class ConfigReloaderCloseTest {

    private static final Duration NEVER = Duration.ofHours(1);

    private final CountDownLatch reloadStarted = new CountDownLatch(1);
    private final Semaphore mayFinish = new Semaphore(0);
    private final AtomicBoolean reloadFinished = new AtomicBoolean();

    @AfterEach
    void finishReload() {
        mayFinish.release();
    }

    @Test
    void closeWaitsForRunningReload() throws InterruptedException {
        ConfigReloader reloader = startReload(NEVER);
        AtomicBoolean finishedBeforeClose = new AtomicBoolean();
        Thread closer = new Thread(() -> {
            reloader.close();
            finishedBeforeClose.set(reloadFinished.get());
        });
        closer.start();
        // The reload stays blocked until close either waits or has returned.
        await().forever().until(() -> closer.getState() == Thread.State.TIMED_WAITING || !closer.isAlive());
        mayFinish.release();
        closer.join();
        assertThat(finishedBeforeClose).isTrue();
    }

    @Test
    void closeGivesUpOnStuckReload() throws InterruptedException {
        startReload(Duration.ofMillis(1)).close();
        assertThat(reloadFinished).isFalse();
    }

    private ConfigReloader startReload(Duration closeTimeout) throws InterruptedException {
        ConfigReloader reloader = new ConfigReloader(
                () -> "sales-2",
                ConfigReloaderCloseTest::routingTo,
                routingTo("sales"),
                _ -> blockReload(),
                NEVER,
                closeTimeout);
        reloader.requestReload();
        reloadStarted.await();
        return reloader;
    }

    private void blockReload() {
        reloadStarted.countDown();
        mayFinish.acquireUninterruptibly(); // Ignores the interrupt from close.
        reloadFinished.set(true);
    }

    private static TailraceConfig routingTo(String topic) {
        String text = """
                namespace: shop
                source: {database: shop, user: app}
                kafka: {bootstrap-servers: "127.0.0.1:1"}
                router: {routes: {rules: [{pattern: sales.*, topic: "%s"}]}}
                """.formatted(topic);
        return ConfigFile.read("tailrace.yml", text);
    }
}
