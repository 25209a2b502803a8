package io.tailrace.executor.webhook;

import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Discards an HTTP response body, within a size and time limit. A short body is drained so that the connection can be
 * reused; a long or slow one closes the connection. The request timeout does not cover the body.
 */
final class DiscardedBody implements HttpResponse.BodySubscriber<DiscardedBody> {

    private static final int MAX_DRAIN_BYTES = 64 << 10;

    private final Duration timeout;
    private final CompletableFuture<DiscardedBody> deadline = new CompletableFuture<>();
    private Flow.@Nullable Subscription subscription;
    private long drainedBytes;

    DiscardedBody(Duration timeout) {
        this.timeout = timeout;
    }

    @Override
    public CompletionStage<DiscardedBody> getBody() {
        // Complete immediately: the caller needs only the status and headers.
        return CompletableFuture.completedFuture(this);
    }

    @Override
    public void onSubscribe(Flow.Subscription newSubscription) {
        subscription = newSubscription;
        var unused = deadline.completeOnTimeout(this, timeout.toMillis(), TimeUnit.MILLISECONDS)
                .thenAccept(ignored -> newSubscription.cancel());
        newSubscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(List<ByteBuffer> buffers) {
        for (ByteBuffer buffer : buffers) {
            drainedBytes += buffer.remaining();
        }
        if (drainedBytes > MAX_DRAIN_BYTES && subscription != null) {
            subscription.cancel();
        }
    }

    @Override
    public void onError(Throwable error) {
        // The status has already been received, so the error is irrelevant.
        deadline.cancel(false);
    }

    @Override
    public void onComplete() {
        deadline.cancel(false);
    }
}
