package io.tailrace.system.simulation;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.operations.rename.SimulatedRename;
import io.tailrace.operations.subscription.InboxRow;
import io.tailrace.postgres.Sql;
import io.tailrace.router.topology.SimulatedRouter;
import io.tailrace.router.topology.SimulatedRouter.TopicRecord;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;

/**
 * Simulates {@code tailrace subscriptions rename}. The statements that hand over the rows and the router's forgetting are
 * real, and the sending of the open rows is imitated.
 */
record SimulatedRenamer(SimulatedPipeline world) {

    private static final String RAISE_REVISIONS =
            "UPDATE tailrace.delivery r SET turn = turn + 1 WHERE status IN ('PENDING', 'DEAD') RETURNING "
                    + InboxRow.COLUMNS;

    void run() throws SQLException {
        // The verb goes by the inbox, so lost rows need reconcile --since, which the simulation lacks.
        if (world.checker().hasFailedOver() || world.operator().hasDeletedInboxRows()) {
            return;
        }
        world.operator().unlock();
        // What is under way for the old name must not reach the new one, which has the same topics here.
        world.publish(SimulatedPipeline.UNLIMITED, 0);
        world.route(SimulatedPipeline.UNLIMITED);
        world.router().forEach(SimulatedRouter::forgetSubscription);
        world.loseRedeliveredEvents();
        world.application().rows().stream()
                .filter(row -> row.isEvent() && row.hasHandler())
                .forEach(world.checker()::removeDeadLetter);

        Connection connection = world.database().connectionAt(world.now());
        SimulatedRename.run(connection, SimulatedRouter.SUBSCRIPTION);
        List<InboxRow> open = Sql.list(connection, RAISE_REVISIONS, InboxRow::read);
        connection.commit();
        open.stream().sorted(Comparator.comparing(InboxRow::place)).forEach(this::send);
        // After a failover that loses a rename, the operator must reconcile.
        world.standby().catchUp();
        world.captureWal();
    }

    private void send(InboxRow row) {
        TopicRecord raw = SimulatedRawRecords.event(world.row(row.id()), SimulatedChannel.SUBSCRIBED_TOPIC);
        Headers headers = raw.headers().toBuilder()
                .put(HeaderName.KIND, RecordKind.REDELIVERY.text())
                .put(HeaderName.SEQ, row.place().text())
                .put(HeaderName.PLACE, row.place().text())
                .put(HeaderName.TURN, row.revision())
                .build();
        world.reply(new TopicRecord(
                SimulatedRouter.topics().redelivery(SimulatedRouter.SUBSCRIPTION), raw.key(), raw.value(), headers));
    }
}
