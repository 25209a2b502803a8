package io.tailrace.executor.run;

import io.tailrace.contract.header.Received;
import io.tailrace.contract.redact.SecretMask;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.handler.ExternalContext;
import java.util.Optional;

/** What a webhook needs of its row beyond what an application's handler gets. Every run's context implements it. */
public interface WebhookContext extends ExternalContext {

    /** Returns the row's own {@code ce_source}. */
    String ceSource();

    /** Returns empty for a command. */
    Optional<EventContent> event();

    /** Returns the mark of an event that was received from another service. */
    Optional<Received> received();

    /** Returns {@code commands}, or the name of the subscription. */
    String channelName();

    /** Whether a failure of this run makes the row a dead letter. */
    boolean isLastAttempt();

    /** Whether somebody has requested the cancellation of a command whose endpoint was still working. */
    boolean isCancelRequested();

    /** Returns the mask of the row's secrets. */
    SecretMask mask();
}
