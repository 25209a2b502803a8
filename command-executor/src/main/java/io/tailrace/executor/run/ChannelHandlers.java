package io.tailrace.executor.run;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.CommandInterceptor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Upcasters;
import io.tailrace.executor.payload.PayloadMapping;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Gives workers uniform access to the handlers of commands or of one subscription. Thread-safe. */
public interface ChannelHandlers {

    /** {@code commands}, or the name of a subscription. */
    String channel();

    Handlers handlers();

    /** Returns the interceptors, outermost first. */
    List<CommandInterceptor> interceptors();

    Upcasters upcasters();

    default ObjectMapper mapper() {
        return handlers().objectMapper().orElse(PayloadMapping.DEFAULT);
    }

    Optional<CommandHandler> findHandler(Claim claim);

    /** Returns whether at least one version of the name has a handler. */
    boolean hasHandler(String name);

    /** Executors that get the rows which have no handler here. */
    default PeerExecutors peers() {
        return PeerExecutors.NONE;
    }

    /** The subject of log messages about this channel's rows, such as "Command". */
    String logSubject();

    /** Loads the payload if the Kafka record omitted it. */
    LoadResult loadPayload(Claim claim);

    /**
     * The result of loading a payload.
     *
     * @param claim includes the payload if loading succeeded
     * @param failure null if loading succeeded
     */
    record LoadResult(Claim claim, @Nullable LoadFailure failure) {

        static LoadResult of(Claim claim) {
            return new LoadResult(claim, null);
        }
    }

    /** The reason why a payload could not be loaded. */
    enum LoadFailure {
        /** The raw topic no longer has the payload. */
        GONE,
        /** Kafka did not respond in time. */
        UNREACHABLE
    }
}
