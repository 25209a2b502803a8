package io.tailrace.cli.verbs;

import io.tailrace.broker.read.NewestPosition;
import io.tailrace.broker.topic.TopicDefaults;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.EngineOperations;
import io.tailrace.engine.publish.RivalEngineCheck;
import io.tailrace.engine.recovery.RecoveryRequest;
import io.tailrace.postgres.CopyCheck;
import io.tailrace.schema.CopyAdoption;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Source;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The step {@code db migrate --adopt-copy} for one source. It makes sure that the configured topics are not the
 * original's, gives the database its new owner, and replaces the position that an earlier copy has left.
 */
record AdoptCopyStep(TailraceConfig config, Ownership ownership, Consumer<String> progress) {

    /** Returns a line for each change. A database that is empty or already adopted needs none. */
    List<String> run(Connection connection) throws SQLException {
        CopyAdoption adoption = new CopyAdoption(connection, config.source().tables(), ownership);
        Optional<Source> recorded = adoption.owner();
        if (recorded.isEmpty()) {
            return List.of();
        }
        Ownership former = recorded.get().ownership();
        Optional<String> position =
                NewestPosition.read(config, ownership.slot()).map(NewestPosition::json);
        boolean owned = former.equals(ownership) && adoption.hasSlotOf(ownership);
        boolean started = recorded.get().started();
        if (owned
                && started
                && position.isPresent()
                && CopyCheck.read(connection, config).doubt(position).isEmpty()) {
            progress.accept(
                    "nothing to adopt: namespace %s already belongs to this database. A copy of it needs another namespace"
                            .formatted(ownership.namespace()));
            return List.of();
        }
        List<String> changes = new ArrayList<>();
        if (!owned || started) {
            refuseTopicsOf(former);
            new RivalEngineCheck(config).beforeReplacing();
            changes.addAll(adoption.run(former, progress));
        }
        if (position.isPresent()) {
            RecoveryRequest request = new RecoveryRequest(
                    RecoveryRequest.RecoveryMode.ACCEPT_GAP,
                    false,
                    Optional.empty(),
                    new OperatorOptions().by,
                    "a copy was adopted");
            new EngineOperations(TopicDefaults.fitted(config)).recover(request, Clock.systemUTC(), progress);
            changes.add("replaced the position of the database that had this namespace before");
        }
        return changes;
    }

    /** Another source name is not enough, because all sources of a namespace share its destinations. */
    private void refuseTopicsOf(Ownership former) {
        if (former.namespace().equals(ownership.namespace())
                && NewestPosition.read(config, former.slot()).isPresent()) {
            throw new StartRefused(
                    ("namespace %s is that of the original, and this Kafka cluster has its position, so the copy would"
                                    + " publish to the original's consumers. Fix: configure another namespace for the copy")
                            .formatted(former.namespace()));
        }
    }
}
