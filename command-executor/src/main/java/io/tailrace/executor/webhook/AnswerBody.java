package io.tailrace.executor.webhook;

import java.io.ByteArrayOutputStream;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Reads the body of an HTTP response within a size and time limit, and keeps its start. A short body is drained so that
 * the connection can be reused; a long or slow one closes the connection. The client's request timeout does not cover
 * the body. Thread-safe.
 */
final class AnswerBody implements HttpResponse.BodySubscriber<AnswerBody> {

    static final int MAX_KEPT_BYTES = 8 << 10;

    private static final int MAX_DRAIN_BYTES = 64 << 10;

    private final Semaphore backgroundDrains;
    private final Supplier<CompletionStage<?>> onAccepted;
    private final ByteArrayOutputStream kept = new ByteArrayOutputStream();

    /** True if the body has ended, and false if reading it has failed or was given up. */
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    private long receivedBytes;

    /** The first bytes of a body, and whether they are all of it. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record Start(byte[] bytes, boolean isWhole) {}

    AnswerBody(Duration timeout, Semaphore backgroundDrains) {
        this(timeout, backgroundDrains, () -> CompletableFuture.completedFuture(true));
    }

    /**
     * @param backgroundDrains bounds the connections that stay open for bodies for which nobody waits
     * @param onAccepted called once the client has accepted the body's framing; the client ends the exchange only after
     *     the returned stage
     */
    AnswerBody(Duration timeout, Semaphore backgroundDrains, Supplier<CompletionStage<?>> onAccepted) {
        this.backgroundDrains = backgroundDrains;
        this.onAccepted = onAccepted;
        var _ = ended.completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Lets the body drain in the background, or closes its connection if too many do. */
    void discard() {
        if (backgroundDrains.tryAcquire()) {
            var _ = ended.thenRun(backgroundDrains::release);
        } else {
            ended.complete(false);
        }
    }

    /** Waits for the end of the body or a limit. An interrupt also ends the wait, and stays set. */
    Start await() {
        boolean hasEnded = false;
        try {
            hasEnded = ended.get();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            ended.complete(false);
        } catch (ExecutionException e) {
            throw new IllegalStateException("bug in the executor: the end of a body is never an exception", e);
        }
        synchronized (this) {
            return new Start(kept.toByteArray(), hasEnded && receivedBytes <= MAX_KEPT_BYTES);
        }
    }

    @Override
    public CompletionStage<AnswerBody> getBody() {
        // Does not wait for the end, because the status decides whether anyone waits for the body.
        boolean hasFailed = !ended.getNow(true);
        return hasFailed
                ? CompletableFuture.completedFuture(this)
                : onAccepted.get().thenApply(_ -> this);
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
        var _ = ended.thenAccept(hasEnded -> {
            if (!hasEnded) {
                subscription.cancel();
            }
        });
        subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(List<ByteBuffer> buffers) {
        if (keep(buffers) > MAX_DRAIN_BYTES) {
            ended.complete(false);
        }
    }

    private synchronized long keep(List<ByteBuffer> buffers) {
        for (ByteBuffer buffer : buffers) {
            receivedBytes += buffer.remaining();
            byte[] part = new byte[Math.min(buffer.remaining(), MAX_KEPT_BYTES - kept.size())];
            buffer.get(part);
            kept.writeBytes(part);
        }
        return receivedBytes;
    }

    @Override
    public void onError(Throwable error) {
        // The status has already been received, so the error is irrelevant.
        ended.complete(false);
    }

    @Override
    public void onComplete() {
        ended.complete(true);
    }
}
