package io.tailrace.operations.upkeep;

import io.tailrace.broker.KafkaHeaders;
import io.tailrace.broker.RecordsByOffset;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.operations.StoredEvent;
import io.tailrace.operations.subscription.InboxRow;
import io.tailrace.operations.subscription.Redeliveries;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Overdue events of a subscription, sent to its executors as a lane would release them: read again from where they were captured or, if
 * that is gone, from the outbox, unless secrets were taken out of it. If that has it no more either, the row is buried: nobody can run it
 * any more, and its key must go on. The claim decides, as ever: a turn that was settled meanwhile is not run, and what stands behind
 * another row waits. Used by one thread.
 */
final class LostDeliveries implements Overdue {

    private final TailraceConfig config;
    private final String subscription;
    private final OverdueDeliveries rows;
    private final KeptEvents outbox;
    private final Secrets secrets;

    LostDeliveries(TailraceConfig config, String subscription) {
        this.config = config;
        this.subscription = subscription;
        this.rows = new OverdueDeliveries(config.source().tables(), subscription, config.ceSource());
        this.outbox = new KeptEvents(config.source().tables(), config.ceSource());
        this.secrets = config.redact().secrets();
    }

    @Override
    public Seen count(Connection connection, Duration overdue, InHand but, Waiting waiting) throws SQLException {
        return rows.count(connection, overdue, but, waiting);
    }

    @Override
    public Seen wake(Connection connection, Duration overdue, InHand but, Waiting waiting) throws SQLException {
        Seen[] sent = {Seen.NONE};
        try (RecordsByOffset raw =
                        new RecordsByOffset(config.kafka(), config.topicNames().rawEvents());
                Redeliveries out = new Redeliveries(config, subscription)) {
            rows.each(connection, overdue, but, waiting, some -> {
                for (InboxRow row : some) {
                    out.add(row, find(connection, row, raw));
                }
                out.flush();
                long dead = some.stream().filter(InboxRow::isDead).count();
                sent[0] = sent[0].plus(new Seen(some.size() - dead, dead, 0));
            });
        }
        return sent[0];
    }

    private Optional<StoredEvent> find(Connection connection, InboxRow row, RecordsByOffset raw) throws SQLException {
        Optional<StoredEvent> captured = raw.at(row.rawPartition(), row.rawOffset())
                .filter(record -> isOf(row, record))
                .map(record -> new StoredEvent(
                        KafkaHeaders.from(record.headers()).withoutDelivery(),
                        record.value() == null ? null : Bytes.of(record.value())));
        return captured.isPresent()
                ? captured
                : outbox.find(connection, row.id()).filter(this::isWhole);
    }

    /** A handler must not be given an event that is not what was committed. */
    private boolean isWhole(StoredEvent event) {
        return secrets.ofEvent(event.headers().text(HeaderName.CE_TYPE).orElse(""))
                .isEmpty();
    }

    /** A topic that was made anew has something else there. */
    private static boolean isOf(InboxRow row, ConsumerRecord<byte[], byte[]> record) {
        Headers headers = KafkaHeaders.from(record.headers());
        boolean isOmitted =
                headers.text(HeaderName.PAYLOAD).filter("omitted"::equals).isPresent();
        return !isOmitted
                && headers.text(HeaderName.CE_ID)
                        .filter(row.id().toString()::equals)
                        .isPresent();
    }
}
