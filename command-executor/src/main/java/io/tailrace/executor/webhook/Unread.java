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
final class Unread implements HttpResponse.BodySubscriber<Unread> {

    private static final int SHORT = 64 << 10;

    private final Duration longest;
    private final CompletableFuture<Unread> over = new CompletableFuture<>();
    private Flow.@Nullable Subscription subscription;
    private long passed;

    Unread(Duration longest) {
        this.longest = longest;
    }

    @Override
    public CompletionStage<Unread> getBody() {
        // Complete immediately: the caller needs only the status and headers.
        return CompletableFuture.completedFuture(this);
    }

    @Override
    public void onSubscribe(Flow.Subscription toIt) {
        subscription = toIt;
        over.completeOnTimeout(this, longest.toMillis(), TimeUnit.MILLISECONDS).thenAccept(late -> toIt.cancel());
        toIt.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(List<ByteBuffer> buffers) {
        for (ByteBuffer buffer : buffers) {
            passed += buffer.remaining();
        }
        if (passed > SHORT && subscription != null) {
            subscription.cancel();
        }
    }

    @Override
    public void onError(Throwable failed) {
        // The status has already been received, so the error is irrelevant.
        over.cancel(false);
    }

    @Override
    public void onComplete() {
        over.cancel(false);
    }
}
