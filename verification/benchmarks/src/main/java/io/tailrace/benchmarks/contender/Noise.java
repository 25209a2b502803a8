package io.tailrace.benchmarks.contender;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** The hanging and slow handler logic that all contenders share in the noisy-neighbour benchmark. Thread-safe. */
public final class Noise {

    /** The name of the commands whose handler hangs. */
    public static final String HANGING = "build-report";

    /** The name of the commands that are posted to a receiver that never answers. */
    public static final String WEBHOOK = "notify-partner";

    /** The prefix of the keys whose commands take a second each. */
    public static final String SLOW_KEY = "slow-";

    /** The prefix of the keys whose commands always find their dependency unavailable. */
    public static final String FAILING_KEY = "unavailable-";

    /** The default of Tailrace's webhooks. */
    static final Duration RETRY_AFTER = Duration.ofSeconds(10);

    /** The line that tells the harness that a handler has begun to hang. */
    public static final String HANGS = "hangs";

    /** The default of Tailrace's webhooks. */
    private static final Duration POST_TIMEOUT = Duration.ofSeconds(10);

    private final CountDownLatch ended = new CountDownLatch(1);
    private final URI receiver;

    /** Created on first use, because Tailrace's webhooks must configure the JVM's first HTTP client. */
    private static final class Http {
        private static final HttpClient CLIENT =
                HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build();
    }

    Noise(int receiverPort) {
        this.receiver = URI.create("http://" + ServerAddresses.HOST + ":" + receiverPort + "/");
    }

    URI receiver() {
        return receiver;
    }

    void hang() {
        System.out.println(HANGS);
        pause(Duration.ofDays(1));
    }

    void delayIfSlow(String key) {
        if (key.startsWith(SLOW_KEY)) {
            pause(Duration.ofSeconds(1));
        }
    }

    /** Calls the receiver, for a contender that has no webhooks. */
    void post(byte[] payload) {
        if (ended.getCount() == 0) {
            return;
        }
        HttpRequest request = HttpRequest.newBuilder(receiver)
                .timeout(POST_TIMEOUT)
                .POST(HttpRequest.BodyPublishers.ofByteArray(payload))
                .build();
        try {
            Http.CLIENT.send(request, HttpResponse.BodyHandlers.discarding());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    /** Lets the handlers return, because a contender waits for them when it stops. */
    void end() {
        ended.countDown();
    }

    private void pause(Duration time) {
        try {
            var _ = ended.await(time.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    private static IllegalStateException interrupted(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return new IllegalStateException("the contender interrupted a noisy handler", cause);
    }
}
